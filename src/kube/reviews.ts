/** The kinds by which a client asks the API server who it is, and what it may do. */
import type { KubeObject, ResourceType } from './objects.ts';

export interface Review extends KubeObject {
  readonly spec?: unknown;
  readonly status?: { readonly allowed?: boolean; readonly userInfo?: { readonly username?: string } };
}

const review = (group: string, kind: string): ResourceType<Review> => ({
  group,
  version: 'v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespaced: false,
});
export const identities = review('authentication.k8s.io', 'SelfSubjectReview');
export const accesses = review('authorization.k8s.io', 'SelfSubjectAccessReview');
