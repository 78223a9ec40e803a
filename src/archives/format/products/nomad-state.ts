/** The types of records in the state of Nomad, up to 2.0, and what users have stored in each. */
import type { StateFacts } from '../types.ts';
import type { PackedValue } from './message-pack.ts';
import { formOf, noteClusterId, ofServers, takeFields, takeSettings, takeStamped } from './typed-records.ts';

/** Claims, health and state change the index of a volume. */
const ofVolume = ['Namespace', 'ID', 'Name', 'CreateIndex', 'PluginID', 'Parameters', 'RequestedCapabilities'];
const ofCsiVolume = ['ExternalID', 'MountOptions', 'Secrets', 'RequestedCapacityMin', 'RequestedCapacityMax'];
const ofHostVolume = ['NodePool', 'NodeID', 'Constraints', 'RequestedCapacityMinBytes', 'RequestedCapacityMaxBytes'];

export const nomadForm = formOf({
  0: ofServers('Node'),
  1: {
    kind: 'Job',
    nameField: 'ID',
    // A job's ModifyIndex also follows its allocations. Servers delete a dead job after a while.
    stored: (job) => (job.field('Status').text === 'dead' ? undefined : takeStamped(job, 'JobModifyIndex')),
  },
  2: ofServers('Index'),
  3: ofServers('Eval'),
  4: ofServers('Alloc'),
  5: ofServers('TimeTable'),
  6: ofServers('PeriodicLaunch'),
  7: ofServers('JobSummary'),
  8: ofServers('VaultAccessor'),
  9: {
    kind: 'JobVersion',
    // Servers delete old versions, except those that users have tagged.
    stored: (job) =>
      job.field('VersionTag').isEmpty ? undefined : takeFields(job, ['Namespace', 'ID', 'Version', 'VersionTag']),
  },
  10: ofServers('Deployment'),
  11: { kind: 'ACLPolicy', stored: takeStamped },
  12: { kind: 'ACLToken', stored: takeStamped },
  13: { kind: 'SchedulerConfig', stored: takeSettings },
  14: { ...ofServers('ClusterMetadata'), facts: noteClusterId },
  15: ofServers('ServiceIdentityTokenAccessor'),
  16: ofServers('ScalingPolicy'),
  17: ofServers('CSIPlugin'),
  18: { kind: 'CSIVolume', stored: (volume) => takeFields(volume, [...ofVolume, ...ofCsiVolume]) },
  19: ofServers('ScalingEvents'),
  20: ofServers('EventSink'),
  21: ofServers('ServiceRegistration'),
  22: { kind: 'Variables', nameField: 'Path', stored: takeStamped },
  23: ofServers('VariablesQuota'),
  // Servers rotate root keys. After a restore, they are asked whether they can use them.
  24: { ...ofServers('RootKeyMeta'), facts: noteRootKey },
  25: { kind: 'ACLRole', stored: takeStamped },
  26: { kind: 'ACLAuthMethod', stored: takeStamped },
  27: { kind: 'ACLBindingRule', stored: takeStamped },
  28: { kind: 'NodePool', stored: takeStamped },
  29: ofServers('JobSubmission'),
  30: { ...ofServers('WrappedRootKeys'), facts: noteRootKey },
  31: { kind: 'HostVolume', stored: (volume) => takeFields(volume, [...ofVolume, ...ofHostVolume]) },
  64: { kind: 'Namespace', stored: takeStamped },
});

/** Nomad makes a key each month, and deletes unused ones. */
const MAX_KEYS = 256;
/** The provider that keeps its own key beside the wrapped one. */
const BUILT_IN = /^(aead\b|$)/;

function noteRootKey(key: PackedValue, known: StateFacts): StateFacts {
  const { keyIds = [], kms = [], isInKeystore = false } = known.keyring ?? {};
  const keyId = key.field('KeyID').text;
  const state = key.field('State').text;
  const providers = key.field('WrappedKeys').items.map((wrapped) => wrapped.field('ProviderID').text);
  const isNeeded = providers.length === 0 ? state === 'active' : state !== 'deprecated';
  if (!isNeeded || !/^[\w-]{1,64}$/.test(keyId) || keyIds.length === MAX_KEYS) return known;
  const external = providers.some((provider) => BUILT_IN.test(provider))
    ? []
    : providers.map((provider) => provider.slice(0, 64));
  return {
    ...known,
    keyring: {
      keyIds: [...keyIds, keyId],
      kms: [...new Set([...kms, ...external])].slice(0, 4),
      isInKeystore: isInKeystore || providers.length === 0,
    },
  };
}
