/**
 * The types of what Raftsman writes to Kubernetes, from `@kubernetes/client-node`. Nothing of that package is loaded.
 *
 * The compiler finds a misspelt field only in a literal that has a type. So give one to each function and constant, and
 * use `satisfies` in a spread and in the callback of `map`.
 */
import type * as k8s from '@kubernetes/client-node';
import type { KubeObject } from './objects.ts';

/** Kubernetes also takes a number for a quantity. */
interface Quantities {
  readonly limits: Readonly<Record<string, string | number>>;
  readonly requests: Quantities['limits'];
  readonly sizeLimit: string | number;
  readonly divisor: string | number;
}

/** A class of client-node as JSON: times are text, and `_from` is `from`. */
export type Wire<T> = T extends Date
  ? string
  : T extends readonly (infer Item)[]
    ? readonly Wire<Item>[]
    : T extends object
      ? {
          readonly [K in keyof T as K extends `_${infer Name}` ? Name : K]: K extends keyof Quantities
            ? Quantities[K]
            : Wire<T[K]>;
        }
      : T;

/** An object that has this spec. */
export type ManifestOf<Spec> = Pick<KubeObject, keyof KubeObject> & { readonly spec: Spec };
export type JobManifest = ManifestOf<JobSpec>;

/** A container that has these optional fields. */
export type ContainerWith<Field extends keyof Container> = Container & Required<Pick<Container, Field>>;

export type Container = Wire<k8s.V1Container>;
export type ContainerPort = Wire<k8s.V1ContainerPort>;
export type EnvVar = Wire<k8s.V1EnvVar>;
export type JobSpec = Wire<k8s.V1JobSpec>;
export type LabelSelectorRequirement = Wire<k8s.V1LabelSelectorRequirement>;
export type NetworkPolicyPeer = Wire<k8s.V1NetworkPolicyPeer>;
export type NetworkPolicyPort = Wire<k8s.V1NetworkPolicyPort>;
export type NetworkPolicySpec = Wire<k8s.V1NetworkPolicySpec>;
export type PodAntiAffinity = Wire<k8s.V1PodAntiAffinity>;
export type PodDisruptionBudgetSpec = Wire<k8s.V1PodDisruptionBudgetSpec>;
export type PodFailurePolicyRule = Wire<k8s.V1PodFailurePolicyRule>;
export type PodSecurityContext = Wire<k8s.V1PodSecurityContext>;
export type PodSpec = Wire<k8s.V1PodSpec>;
export type PodTemplateSpec = Wire<k8s.V1PodTemplateSpec>;
export type Probe = Wire<k8s.V1Probe>;
export type SecretKeySelector = Wire<k8s.V1SecretKeySelector>;
export type SecurityContext = Wire<k8s.V1SecurityContext>;
export type ServicePort = Wire<k8s.V1ServicePort>;
export type ServiceSpec = Wire<k8s.V1ServiceSpec>;
export type StatefulSetSpec = Wire<k8s.V1StatefulSetSpec>;
export type TopologySpreadConstraint = Wire<k8s.V1TopologySpreadConstraint>;
export type Volume = Wire<k8s.V1Volume>;
export type VolumeMount = Wire<k8s.V1VolumeMount>;
export type VolumeProjection = Wire<k8s.V1VolumeProjection>;
export type TokenRequest = Wire<k8s.AuthenticationV1TokenRequest>;
