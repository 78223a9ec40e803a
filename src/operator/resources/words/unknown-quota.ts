import type { UnknownQuota } from '../../../api/put-back-reasons.ts';
import { formatSize } from './units.ts';

export function explainUnknownQuota({ neededBytes, usedBytes }: UnknownQuota): string {
  const used = usedBytes === undefined ? '' : `, and the cluster uses ${formatSize(usedBytes)}`;
  return `The cluster's quota is unknown. This needs about ${formatSize(neededBytes)}${used}. Check that it fits below --quota-backend-bytes: a full cluster refuses all writes`;
}
