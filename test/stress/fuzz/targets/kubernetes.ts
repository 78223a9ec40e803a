/** Values of keys. Any client can write any bytes, so none is refused. */
import { classifyValue } from '../../../../src/archives/kubernetes/kubernetes-value.ts';
import { encryptedObject, jsonObject, protobufObject } from '../../../archives/kubernetes/kubernetes-values.ts';
import type { Target } from '../target.ts';

export const target: Target = {
  seeds: () => [protobufObject(true), protobufObject(false), jsonObject(true), encryptedObject],
  words: ['k8s\0', '"deletionTimestamp"', 'null'],
  take: async (input) => void classifyValue(input),
};
