import { ApiError } from '../../src/kube/errors.ts';

/** What the API server answers to a new object in a namespace that is being deleted. */
export const namespaceIsTerminating = new ApiError('POST', 403, {
  reason: 'Forbidden',
  message: 'unable to create new content in namespace default because it is being terminated',
  details: { causes: [{ reason: 'NamespaceTerminating' }] },
});
