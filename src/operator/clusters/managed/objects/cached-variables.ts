/**
 * Lets a member restart while kube-apiserver is down. The kubelet reads a container's variables at each start, but
 * keeps a ConfigMap or a Secret cached only while a volume names it.
 */
import type { Container, Volume, VolumeMount, VolumeProjection } from '../../../../kube/shapes.ts';

const VOLUME = 'raftsman-variables';

export const variablesMount: VolumeMount = { name: VOLUME, mountPath: `/var/run/${VOLUME}`, readOnly: true };

/** The volume stays empty, since it asks each source for an optional key that none has. */
export function variablesVolume({ env = [], envFrom = [] }: Container): Volume {
  const configMaps = [
    ...env.map((variable) => variable.valueFrom?.configMapKeyRef),
    ...envFrom.map((source) => source.configMapRef),
  ];
  const secrets = [
    ...env.map((variable) => variable.valueFrom?.secretKeyRef),
    ...envFrom.map((source) => source.secretRef),
  ];
  const project = (kind: 'configMap' | 'secret', references: readonly ({ readonly name?: string } | undefined)[]) =>
    [...new Set(references.flatMap((reference) => reference?.name ?? []))].map(
      (name, at): VolumeProjection => ({
        [kind]: { name, optional: true, items: [{ key: VOLUME, path: `${kind}-${at}` }] },
      }),
    );
  return { name: VOLUME, projected: { sources: [...project('configMap', configMaps), ...project('secret', secrets)] } };
}
