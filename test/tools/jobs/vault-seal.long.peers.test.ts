/** A real Vault whose auto-unseal fails while it is unsealed. */
import { expect, test } from '@jest/globals';
import { RealServer } from '../../engines/products/real-servers.ts';
import { save } from './product-jobs.ts';

test('a revoked token of the transit seal is explained, without a word of proxies', async () => {
  await using keeper = await RealServer.begun('Vault');
  await keeper.ask('POST', 'sys/mounts/transit', { type: 'transit' });
  await keeper.ask('POST', 'transit/keys/unseal', {});
  const token = await keeper.tokenWith('path "transit/*" { capabilities = ["update"] }');
  const transit = { address: keeper.url, token, key_name: 'unseal', mount_path: 'transit/', disable_renewal: 'true' };
  await using vault = await RealServer.start('Vault', { seal: { transit } });
  await vault.begin({ recovery_shares: 1, recovery_threshold: 1 });
  await keeper.ask('POST', 'auth/token/revoke', { token });
  const { message } = (await save(vault)).error;
  expect(message).toContain('its auto-unseal (transit) fails: a token may have expired or been revoked');
  expect(message).not.toContain('proxy');
});
