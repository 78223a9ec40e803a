import { describe, expect, test } from '@jest/globals';
import { domainFrom, ownDomain } from '../../../src/operator/start/operator-flags.ts';

describe("the domain of Kubernetes' DNS", () => {
  test.each([
    ['search team.svc.cluster.local svc.cluster.local cluster.local\nnameserver 10.96.0.10\n', 'cluster.local'],
    ['nameserver 10.0.0.1\nsearch a.svc.k8s.example. svc.k8s.example. k8s.example. example\n', 'k8s.example'],
    ['search svc.svc.k8s svc.k8s k8s', 'k8s'],
    ['search example.com\noptions ndots:5', undefined],
    ['# search svc.cluster.local', undefined],
    ['', undefined],
  ])('is read from the file that kubelet gives pods: %j', (resolvConf, domain) => {
    expect(domainFrom(resolvConf)).toBe(domain);
  });

  test('is unknown without that file', () => {
    expect(ownDomain('/nowhere/resolv.conf')).toBeUndefined();
  });
});
