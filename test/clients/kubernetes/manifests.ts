import { PAUSE_IMAGE } from '../../../hack/kubernetes/images.ts';

const metadata = { name: 'web' };
const labels = (app: string) => ({ app });
const pod = (app: string, volumeMounts: readonly object[] = []) => ({
  metadata: { labels: labels(app) },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'pause', image: PAUSE_IMAGE, imagePullPolicy: 'Never', volumeMounts }],
  },
});

/** Two equal pods, and two with a name and a disk of their own. */
export const workloads = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 2, selector: { matchLabels: labels('web') }, template: pod('web') },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'named' },
      spec: { clusterIP: 'None', selector: labels('named'), ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'named' },
      spec: {
        replicas: 2,
        serviceName: 'named',
        selector: { matchLabels: labels('named') },
        template: pod('named', [{ name: 'disk', mountPath: '/disk' }]),
        volumeClaimTemplates: [
          {
            metadata: { name: 'disk' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
          },
        ],
      },
    },
  ],
};
