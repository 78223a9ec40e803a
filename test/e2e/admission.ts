/** Admission rules of a real API server. */
import { until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';

/**
 * Makes the API server refuse the requests of `rule` unless `expression` holds. Resolves to the function that ends
 * that.
 */
export async function refuseRequests(
  kubectl: Kubectl,
  name: string,
  rule: object,
  expression: string,
  message?: string,
) {
  const type = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name } };
  const matchConstraints = { resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], ...rule }] };
  const policy = { matchConstraints, validations: [{ expression, message }] };
  await kubectl.apply(JSON.stringify({ ...type, kind: 'ValidatingAdmissionPolicy', spec: policy }));
  const binding = { policyName: name, validationActions: ['Deny'] };
  await kubectl.apply(JSON.stringify({ ...type, kind: 'ValidatingAdmissionPolicyBinding', spec: binding }));
  return () => kubectl.run(['delete', 'validatingadmissionpolicybinding,validatingadmissionpolicy', name]);
}

export const untilDenied = (kubectl: Kubectl, args: readonly string[]) =>
  until('the policy to hold', () =>
    kubectl.run([...args, '--dry-run=server']).then(
      () => false,
      (error: Error) => /denied request/.test(error.message),
    ),
  );

/**
 * Demands the label on every object of these namespaces, except Events, Leases, evictions and what Kubernetes creates
 * itself.
 */
export async function demandLabel(kubectl: Kubectl, namespaces: readonly string[], label: string, message: string) {
  const exempt = ['events', 'leases', 'endpoints', 'endpointslices', 'controllerrevisions', 'serviceaccounts'];
  const expression = [
    `!(request.namespace in ${JSON.stringify(namespaces)})`,
    `request.resource.resource in ${JSON.stringify(exempt)}`,
    "request.name == 'kube-root-ca.crt'",
    `(has(object.metadata.labels) && '${label}' in object.metadata.labels)`,
  ].join(' || ');
  // `*` matches no subresource, and so no eviction.
  const rule = { operations: ['CREATE', 'UPDATE'], resources: ['*'], scope: 'Namespaced' };
  const end = await refuseRequests(kubectl, `demand-${label}`, rule, expression, message);
  await untilDenied(kubectl, ['create', 'configmap', 'unlabelled']);
  return end;
}
