/** Puts the settings of a pod template into a pod and its containers. */
import type { PodTemplate } from '../../../api/pod.ts';
import type { Container, PodSpec } from '../../../kube/shapes.ts';
import { type PodSettings, podBasics } from './restricted.ts';

/** The fields of the pod that both members and Jobs take from their template. Fields that are not set are left out. */
export function podFields(settings: PodSettings, template: PodTemplate): Omit<PodSpec, 'containers'> {
  const { nodeSelector, tolerations, priorityClassName, imagePullSecrets, serviceAccountName } = template;
  const { runtimeClassName, schedulerName } = template;
  const given: Partial<PodSpec> = {
    nodeSelector,
    tolerations,
    priorityClassName,
    imagePullSecrets,
    serviceAccountName,
    runtimeClassName,
    schedulerName,
  };
  return {
    ...podBasics(settings, template.securityContext),
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  };
}

/**
 * The container with the variables and mounts of its template. If both have the same name or path, the container's own
 * wins.
 */
export function withTemplateSettings<C extends Container>(
  container: C,
  { env, envFrom, volumeMounts }: PodTemplate,
): C {
  const added: Partial<Container> = {
    ...(env === undefined ? {} : { env: joined('name', container.env, env) }),
    ...(envFrom === undefined ? {} : { envFrom }),
    ...(volumeMounts === undefined ? {} : { volumeMounts: joined('mountPath', container.volumeMounts, volumeMounts) }),
  };
  return { ...container, ...added };
}

/** Of two entries with the same `key`, the one in `first` stays. */
export function joined<One>(key: keyof One, first: readonly One[] = [], more: readonly One[] = []): One[] {
  return [...first, ...more.filter((added) => !first.some((other) => other[key] === added[key]))];
}

/**
 * The settings of a store's template for a member's container that reads from the store. Only the first start needs
 * them, so the pod also starts without these Secrets and ConfigMaps. `taken`: volumes that the pod already has.
 */
export function furnitureOf(store: PodTemplate | undefined, taken: PodTemplate['volumes'] = []) {
  const { env = [], volumeMounts = [], volumes = [] } = store ?? {};
  const optional = <T extends object>(reference: T | undefined) => reference && { ...reference, optional: true };
  return {
    env: env.map(({ valueFrom, ...variable }) => ({
      ...variable,
      ...(valueFrom && {
        valueFrom: {
          ...valueFrom,
          ...(valueFrom.secretKeyRef && { secretKeyRef: optional(valueFrom.secretKeyRef) }),
          ...(valueFrom.configMapKeyRef && { configMapKeyRef: optional(valueFrom.configMapKeyRef) }),
        },
      }),
    })),
    volumeMounts,
    volumes: volumes
      .filter(({ name }) => !taken.some((other) => other.name === name))
      .map(({ secret, configMap, ...volume }) => ({
        ...volume,
        ...(secret && { secret: optional(secret) }),
        ...(configMap && { configMap: optional(configMap) }),
      })),
  };
}
