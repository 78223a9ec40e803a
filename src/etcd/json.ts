/**
 * Converts messages to JSON and back as etcd's gateway does: fields have the names in the protos, 64-bit numbers are
 * strings, bytes are base64, and empty fields are left out. Loaded with the first JSON request.
 */
import {
  createFileRegistry,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { descriptors } from './gen/descriptors.ts';

export const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors, 'base64')));

export interface JsonMethod {
  readonly response: DescMessage;
  /** Throws where the text is not JSON, or does not fit the message. Unknown fields are ignored. */
  requestBytes(json: string): Uint8Array;
  responseJson(bytes: Uint8Array): JsonValue;
}

/** Keeps numbers beyond 2^53 as text: ids use all 64 bits, and some clients do not put them in quotes. */
const exactly = (_: string, value: unknown, context?: { source?: string }): unknown =>
  typeof value === 'number' && !Number.isSafeInteger(value) ? (context?.source ?? value) : value;

export function bytesOfJson(message: DescMessage, json: string): Uint8Array {
  return toBinary(message, fromJson(message, JSON.parse(json, exactly) as JsonValue, { ignoreUnknownFields: true }));
}

export function jsonOfBytes(message: DescMessage, bytes: Uint8Array): JsonValue {
  return toJson(message, fromBinary(message, bytes), { useProtoFieldName: true });
}

/** `path` as gRPC has it: `/package.Service/Method`. */
export function jsonMethod(path: string): JsonMethod | undefined {
  const [service, name] = path.slice(1).split('/') as [string, string];
  const method = registry.getService(service)?.methods.find((method) => method.name === name);
  return (
    method && {
      response: method.output,
      requestBytes: (json) => bytesOfJson(method.input, json),
      responseJson: (bytes) => jsonOfBytes(method.output, bytes),
    }
  );
}
