/** Where a store keeps its archives, as far as its address says. */

import { isIP } from 'node:net';
import { byPlace, placeOf, type RaftSnapshotStore } from '../../../api/store.ts';
import { findServiceIn } from '../../../archives/stores/service-name.ts';

/** Each has one space of bucket names, whichever of its endpoints a store uses. */
const clouds = { s3: /\.amazonaws\.com$/, gcs: /\.googleapis\.com$/, azure: /\.core\.windows\.net$/ };

interface Server {
  /** The same for all usual spellings of an address. */
  readonly id: string;
  /** `Unclear`: a Service could have this address, and so could a server elsewhere. */
  readonly site: 'Namespace' | 'Kubernetes' | 'Unclear' | 'Elsewhere' | 'Cloud';
}

export function locateStore({ metadata: { namespace }, spec }: RaftSnapshotStore): Server {
  const place = placeOf(spec);
  if (place === 'volume') return { id: place, site: 'Namespace' };
  const endpoint = spec[place]?.endpoint;
  if (endpoint === undefined) return { id: place, site: 'Cloud' };
  if (!URL.canParse(endpoint)) return { id: endpoint, site: 'Unclear' };
  const { hostname, port, pathname } = new URL(endpoint);
  const host = hostname.replace(/\.$/, '');
  const at = (name: string, site: Server['site']) => ({ id: `${name}:${port}${pathname.replace(/\/+$/, '')}`, site });
  const cloud = Object.entries(clouds).find(([, ending]) => ending.test(host));
  // A load balancer of AWS may lead to any server.
  if (isIP(host) || /^\[|\.elb\./.test(host)) return at(host, 'Unclear');
  if (cloud) return { id: cloud[0], site: 'Cloud' };
  // Jobs run in the store's namespace, and look for a name without dots there.
  const full = host.includes('.') ? host : `${host}.${namespace}`;
  const service = findServiceIn(full);
  const name = service ?? full;
  const labels = name.split('.');
  if (labels.length > 2) return at(name, 'Elsewhere');
  return at(name, labels[1] === namespace ? 'Namespace' : service ? 'Kubernetes' : 'Unclear');
}

const nameBucket = ({ spec }: RaftSnapshotStore): string =>
  byPlace(spec, {
    volume: ({ claimName }) => `volume ${claimName}`,
    s3: ({ bucket }) => bucket,
    azure: ({ account, container }) => `${account}/${container}`,
    gcs: ({ bucket }) => bucket,
  });

/** `Unclear`: the buckets have the same name, and their two addresses may lead to one server. */
export function compareBuckets(a: RaftSnapshotStore, b: RaftSnapshotStore): 'Same' | 'Unclear' | 'Different' {
  if (nameBucket(a) !== nameBucket(b)) return 'Different';
  const server = locateStore(a);
  const other = locateStore(b);
  if (server.id === other.id) return 'Same';
  return server.site === 'Cloud' && other.site === 'Cloud' ? 'Different' : 'Unclear';
}
