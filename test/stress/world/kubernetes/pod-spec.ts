/** The parts of a pod's spec that the model obeys. */
import { type JobRequest, parseRequest } from '../../../../src/archives/contract/job-requests.ts';
import { configMaps, type Pod, pods } from '../../../../src/kube/kinds.ts';
import type { ObjectMeta, ResourceType } from '../../../../src/kube/objects.ts';
import { type ApiServer, namespace } from './api-server.ts';

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly configMapKeyRef?: { readonly name: string; readonly key: string; readonly optional?: boolean };
  };
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args: readonly string[];
  readonly env?: readonly Variable[];
  readonly lifecycle?: { readonly preStop?: { readonly sleep?: { readonly seconds: number } } };
}

interface PodSpec {
  readonly nodeName?: string;
  readonly initContainers?: readonly Container[];
  readonly containers: readonly Container[];
}

export interface PodTemplate {
  readonly metadata: Pick<ObjectMeta, 'labels' | 'annotations'>;
  readonly spec: PodSpec;
}

export type WholePod = Omit<Pod, 'spec'> & { readonly spec: PodSpec };
export const wholePods = pods as ResourceType as ResourceType<WholePod>;

export interface Command {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** How a process ended. `message`: its termination message, or the end of its log. */
export interface Exit {
  readonly code: number;
  readonly message?: string | undefined;
}

/** Variables are read anew at each start. Undefined while a ConfigMap lacks a key that is not optional. */
export function commandOf(api: ApiServer, pod: string, container: Container): Command | undefined {
  const env: Record<string, string | undefined> = {};
  const expand = (text: string) =>
    text.replace(/\$\$|\$\((\w+)\)/g, (whole, name?: string) => (name === undefined ? '$' : (env[name] ?? whole)));
  for (const { name, value = '', valueFrom: { fieldRef, configMapKeyRef: from } = {} } of container.env ?? []) {
    const field = fieldRef && (fieldRef.fieldPath === 'metadata.namespace' ? namespace : pod);
    const found = from ? api.find(configMaps, from.name)?.data?.[from.key] : (field ?? expand(value));
    if (found !== undefined) env[name] = found;
    else if (!from?.optional) return undefined;
  }
  return { args: [...(container.command ?? []), ...container.args].map(expand), env };
}

export function flagIn({ args }: Pick<Command, 'args'>, name: string): string | undefined {
  return args.findLast((argument) => argument.startsWith(`--${name}=`))?.slice(name.length + 3);
}

export function requestIn({ args }: Pick<Command, 'args'>): JobRequest {
  const request = parseRequest(args.slice(1));
  if (typeof request === 'string') throw new Error(request);
  return request;
}

/** The Job controller puts this label on its pods. */
export const JOB_NAME = 'batch.kubernetes.io/job-name';
