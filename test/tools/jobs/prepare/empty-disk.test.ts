import { expect, test } from '@jest/globals';
import { realDisk } from '../../../../src/member/storage/disk.ts';
import { beginEmpty, embeddedFolders, isRenewalDue } from '../../../../src/member/storage/lineage-folders.ts';
import { admitEmptyDisk } from '../../../../src/tools/jobs/prepare/empty-disk.ts';
import { newFolder } from '../../../setup/folder.ts';

test.each([
  ['while the operator allows it', '2', false, true],
  ['after the members have started', undefined, false, false],
  ['while another lineage begins', '4', false, false],
  ['that has begun this lineage', '2', true, false],
])('whether a disk takes the archive: %s', async (_, allowed, hasBegun, takes) => {
  const [folders, lineage] = [embeddedFolders(newFolder()), { number: 2, origin: { archive: { key: 'a' } } }];
  if (hasBegun) await beginEmpty(folders, 2, realDisk);
  await admitEmptyDisk(folders, { RAFTSMAN_LINEAGE: JSON.stringify(lineage), RAFTSMAN_EMPTY_BEGIN: allowed }, realDisk);
  expect(await isRenewalDue(folders, lineage, 'c-0', realDisk)).toBe(takes);
});
