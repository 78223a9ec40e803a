/**
 * The types of records in the state of Consul, and what users have stored in each. The numbers between them are only in
 * Raft's log.
 */
import type { Stored } from '../types.ts';
import { PackedValue } from './message-pack.ts';
import {
  formOf,
  noteClusterId,
  ofServers,
  splitMessage,
  takeFields,
  takeFieldsBut,
  takeSettings,
  takeStamped,
  takeWhole,
} from './typed-records.ts';

export const consulForm = formOf({
  0: { kind: 'Register', stored: takeExternalService },
  2: { kind: 'KVS', nameField: 'Key', stored: takeStamped },
  3: ofServers('Session'),
  4: { kind: 'ACL', stored: takeStamped },
  5: ofServers('Tombstone'),
  6: ofServers('CoordinateBatchUpdate'),
  7: { kind: 'PreparedQuery', stored: takeStamped },
  9: { kind: 'Autopilot', stored: takeSettings },
  10: { kind: 'Area', stored: takeWhole },
  11: ofServers('ACLBootstrap'),
  12: { kind: 'Intention', stored: takeStamped },
  // A new leader writes the CA again, and renews its intermediate certificates.
  13: { kind: 'ConnectCA', stored: (root) => takeFields(root, ['ID', 'RootCert']) },
  14: { kind: 'ConnectCAProviderState', stored: (state) => takeFields(state, ['ID', 'RootCert', 'PrivateKey']) },
  15: {
    kind: 'ConnectCAConfig',
    stored: (config) => takeFields(config, ['ClusterID', 'Provider', 'Config']),
    facts: noteClusterId,
  },
  16: ofServers('Index'),
  17: { kind: 'ACLToken', stored: takeStamped },
  19: { kind: 'ACLPolicy', stored: takeStamped },
  22: { kind: 'ConfigEntry', stored: takeConfigEntry },
  23: { kind: 'ACLRole', stored: takeStamped },
  25: { kind: 'ACLBindingRule', stored: takeStamped },
  27: { kind: 'ACLAuthMethod', stored: takeStamped },
  29: ofServers('ChunkingState'),
  30: ofServers('FederationState'),
  31: ofServers('SystemMetadata'),
  32: ofServers('ServiceVirtualIP'),
  33: ofServers('FreeVirtualIP'),
  35: { kind: 'Peering', stored: takePeering },
  38: ofServers('PeeringTrustBundle'),
  40: { kind: 'PeeringSecret', stored: takeWhole },
  42: { kind: 'Resource', stored: takeWhole },
});

/**
 * Agents register their own nodes and services again, and peers theirs. Only the catalog has those of nodes without an
 * agent.
 */
function takeExternalService(record: PackedValue): Stored | undefined {
  const hasAgent = !record.field('ID').isEmpty && record.field('NodeMeta').field('external-node').text !== 'true';
  const service = record.field('Service');
  if (hasAgent || service.isEmpty || !record.field('PeerName').isEmpty) return undefined;
  const { parts } = takeFields(service, ['ID', 'Service', 'Address', 'Port', 'Tags', 'Meta']);
  return { parts: [...takeFields(record, ['Node', 'Address']).parts, ...parts], isStamped: false };
}

/** What servers write into gateways and routes. */
const ofControllers = ['Status', 'Hash', 'ModifyIndex'];

/** The record is a string with two values: the kind of the entry, and a request with the entry. */
function takeConfigEntry(record: PackedValue): Stored | undefined {
  const [kind, request] = readWrapped(record.data);
  const given = request?.field('Entry');
  // An entry of proxy-defaults is in a string of its own.
  const entry = given && (readWrapped(given.data)[0] ?? given);
  if (kind === undefined || entry === undefined || entry.fields.size === 0) return takeWhole(record);
  if (kind.text === 'bound-api-gateway') return undefined;
  const { parts, isStamped } = entry.fields.has('Status') ? takeFieldsBut(entry, ofControllers) : takeSettings(entry);
  return { parts: [kind.data, ...parts], isStamped };
}

function readWrapped(bytes: Buffer): readonly PackedValue[] {
  try {
    return PackedValue.readAll(bytes);
  } catch (error) {
    if (error instanceof RangeError) return [];
    throw error;
  }
}

/** By their numbers in the message. The peer changes the others: state, addresses and certificates. */
const ofPeering = { id: 1, name: 2, partition: 3, meta: 5, createIndex: 11, manualServerAddresses: 18 };
const DELETED_AT = 4;

function takePeering(record: PackedValue): Stored | undefined {
  const fields = splitMessage(record.data);
  if (fields.length === 0) return takeWhole(record);
  if (fields.some(({ number }) => number === DELETED_AT)) return undefined;
  const stored = fields.filter(({ number }) => Object.values(ofPeering).includes(number));
  return { parts: stored.map(({ bytes }) => bytes).sort(Buffer.compare), isStamped: false };
}
