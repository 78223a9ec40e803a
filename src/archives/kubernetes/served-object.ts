/** What kube-apiserver changes between reading one of its own objects and answering with it. */
import { fieldAt, isJsonObject, type Json, type JsonObject } from './object-json.ts';

/** By the stored `apiVersion` and `kind`. */
const conversions: Readonly<Record<string, (stored: JsonObject) => JsonObject>> = {
  'apps/v1 StatefulSet': nameClaimTemplates,
  // A new claim is stored with an empty status.
  'v1 PersistentVolumeClaim': (stored) => ({ ...stored, status: { phase: 'Pending', ...asObject(stored.status) } }),
  // No Kubernetes since 1.22 serves these two versions, but objects are still stored in them.
  'apiextensions.k8s.io/v1beta1 CustomResourceDefinition': convertCrd,
  'apiregistration.k8s.io/v1beta1 APIService': (stored) => ({ ...stored, apiVersion: 'apiregistration.k8s.io/v1' }),
};

export const convertToServed = (stored: JsonObject): JsonObject =>
  conversions[`${stored.apiVersion} ${stored.kind}`]?.(stored) ?? stored;

const asObject = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {});
const asObjects = (value: Json | undefined): JsonObject[] => (Array.isArray(value) ? value.map(asObject) : []);
const dropUndefined = (object: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));

function nameClaimTemplates(stored: JsonObject): JsonObject {
  const templates = asObjects(fieldAt(stored, 'spec', 'volumeClaimTemplates'));
  if (templates.length === 0) return stored;
  const volumeClaimTemplates = templates.map((object) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    ...object,
  }));
  return { ...stored, spec: { ...asObject(stored.spec), volumeClaimTemplates } };
}

/** v1beta1 keeps once what all versions of a CRD share. v1 has it in each version. */
function convertCrd(stored: JsonObject): JsonObject {
  const { version, validation, subresources, additionalPrinterColumns, selectableFields, ...rest } = asObject(
    stored.spec,
  );
  const { versions, conversion, preserveUnknownFields, ...spec } = rest;
  const listed = asObjects(versions ?? [{ name: version, served: true, storage: true }]).map((object) => {
    const columns = asObjects(additionalPrinterColumns ?? object.additionalPrinterColumns);
    return dropUndefined({
      ...object,
      schema: validation ?? object.schema,
      subresources: subresources ?? object.subresources,
      selectableFields: selectableFields ?? object.selectableFields,
      additionalPrinterColumns:
        columns.length === 0
          ? undefined
          : columns.map(({ JSONPath = '', ...column }) => ({ ...column, jsonPath: JSONPath })),
    });
  });
  const { strategy = 'None', webhookClientConfig: clientConfig, conversionReviewVersions } = asObject(conversion);
  const hasWebhook = clientConfig !== undefined || conversionReviewVersions !== undefined;
  const webhook = dropUndefined({ clientConfig, conversionReviewVersions: conversionReviewVersions ?? null });
  return {
    ...stored,
    apiVersion: 'apiextensions.k8s.io/v1',
    spec: {
      ...spec,
      versions: listed,
      conversion: { strategy, ...(hasWebhook && { webhook }) },
      // Its default is true in v1beta1, and false in v1.
      ...(preserveUnknownFields !== false && { preserveUnknownFields: true }),
    },
  };
}
