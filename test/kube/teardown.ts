import removeBundle from '../setup/program-teardown.ts';
import { running } from './setup.ts';

export default async function teardown(): Promise<void> {
  await running.raftsmanPlane?.stop();
  removeBundle();
}
