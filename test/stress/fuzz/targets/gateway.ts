/**
 * Requests as JSON. The input is split into values, and the first byte chooses the method whose message each is read
 * as.
 */
import { jsonMethod } from '../../../../src/etcd/json.ts';
import { jsonPaths } from '../../../../src/etcd/json-paths.ts';
import { JsonValues } from '../../../../src/etcd/json-values.ts';
import { healthMethods, methods } from '../../../../src/etcd/methods.ts';
import type { Target } from '../target.ts';

const known = Object.values({ ...methods, ...healthMethods });
const served = [...jsonPaths.values()].flatMap((path) => {
  const [json, method] = [jsonMethod(path), known.find((one) => one.path === path)];
  return json && method ? [{ json, method }] : [];
});

const at = (name: string) => String.fromCharCode(served.findIndex(({ method }) => method.path.endsWith(name)));

export const target: Target = {
  words: [
    '"key":"YQ=="',
    '"range_end":"AA=="',
    '"lease":"9223372036854775807"',
    '"compare":[',
    '"requestRange":{',
    '\\u0000',
  ],
  seeds: () =>
    [
      `${at('/Range')}{"key":"YQ==","range_end":"AA==","limit":"5","sort_order":"DESCEND"}`,
      `${at('/Txn')}{"compare":[{"key":"YQ==","target":"MOD","result":"EQUAL","mod_revision":"5"}],"success":[{"request_put":{"key":"YQ==","value":"Yg=="}}]}`,
      `${at('/Watch')}{"create_request":{"key":"YQ==","start_revision":5}}{"cancel_request":{"watch_id":"1"}}`,
      `${at('/LeaseGrant')} {"TTL":10,"ID":7587857443}\n\n{}`,
    ].map((text) => Buffer.from(text, 'latin1')),
  take: async (input) => {
    const { json, method } = served[(input[0] ?? 0) % served.length]!;
    const text = input.toString('utf8', 1);
    const middle = (input.at(-1) ?? 0) % (text.length + 1);
    const [whole, cut] = [new JsonValues(), new JsonValues()];
    const ends = (values: JsonValues) => [values.end()].filter((rest) => rest !== undefined);
    const asOne = [...whole.push(text), ...ends(whole)];
    const asTwo = [...cut.push(text.slice(0, middle)), ...cut.push(text.slice(middle)), ...ends(cut)];
    if (JSON.stringify(asOne) !== JSON.stringify(asTwo))
      throw new Error(`other values when cut at ${middle}: ${JSON.stringify([asOne, asTwo])}`);
    for (const value of asOne) {
      let bytes: Uint8Array;
      try {
        bytes = json.requestBytes(value);
      } catch {
        // The client gets this error as it is.
        continue;
      }
      method.requestDeserialize(Buffer.from(bytes));
    }
  },
};
