/**
 * Lets a member restart while kube-apiserver is down. The kubelet reads a container's variables at each start, but keeps a ConfigMap or a
 * Secret cached only while a volume names it. Pure.
 */
import type { Container, Volume, VolumeMount, VolumeProjection } from '../../../../kube/shapes.ts';

const VOLUME = 'raftsman-variables';

export const variablesMount: VolumeMount = { name: VOLUME, mountPath: `/var/run/${VOLUME}`, readOnly: true };

/** The volume stays empty, since it asks each source for an optional key that none has. */
export function variablesVolume({ env = [], envFrom = [] }: Container): Volume {
  const configMaps = [...env.map((one) => one.valueFrom?.configMapKeyRef), ...envFrom.map((one) => one.configMapRef)];
  const secrets = [...env.map((one) => one.valueFrom?.secretKeyRef), ...envFrom.map((one) => one.secretRef)];
  const project = (kind: 'configMap' | 'secret', references: readonly ({ readonly name?: string } | undefined)[]) =>
    [...new Set(references.flatMap((one) => one?.name ?? []))].map(
      (name, at): VolumeProjection => ({
        [kind]: { name, optional: true, items: [{ key: VOLUME, path: `${kind}-${at}` }] },
      }),
    );
  return { name: VOLUME, projected: { sources: [...project('configMap', configMaps), ...project('secret', secrets)] } };
}
