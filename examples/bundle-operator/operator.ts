/** A Bundle merges the ConfigMaps of one application into a single ConfigMap. */
import { isDeepStrictEqual } from 'node:util';
import { builders, defineKind, defineOperator, defineRescue, defineResource, z } from 'drover/operator';
import { ConfigMap, failed, pending, refOf } from 'drover/operator';
import type { ReadContext } from 'drover/operator';

const api = { group: 'bundle.example.com', version: 'v1' };
export const Bundle = defineKind({
  ...api,
  kind: 'Bundle',
  description: 'The ConfigMaps of one application, merged into a ConfigMap with the name of the Bundle.',
  spec: z.object({ app: z.string().min(1).describe('The value of the label "app" on the parts.') }),
  status: z.object({ keys: z.int().default(0).describe('Number of keys in the merged ConfigMap.') }),
  statuses: ['merging', 'ready'],
});
const { task, wait, flow } = builders(Bundle);
type Context = ReadContext<typeof Bundle>;

async function readEntries(c: Context): Promise<[string, string][]> {
  const parts = await c.list(ConfigMap, { app: c.spec.app });
  return parts.flatMap(({ data = {} }) => Object.entries(data));
}

const checkParts = wait('check parts', {
  async until(c) {
    const keys = (await readEntries(c)).map(([key]) => key);
    const twice = keys.find((key, index) => keys.indexOf(key) < index);
    if (twice !== undefined) throw failed('KeyConflict', `two parts have the key ${twice}; remove one`);
    return keys.length > 0 || pending(`no ConfigMap with the label app=${c.spec.app} has data`);
  },
});
const merge = task('merge parts', {
  async run(c) {
    const data = Object.fromEntries(await readEntries(c));
    const merged = await c.ensure(ConfigMap, { metadata: { name: c.name }, data });
    // A JSON merge patch removes the keys that it sets to null.
    const removals = Object.fromEntries(Object.keys(merged.data ?? {}).map((key) => [key, null]));
    await c.patch(ConfigMap, refOf(merged), { data: { ...removals, ...data } });
  },
});

const bundle = defineResource(Bundle, {
  initial: 'merging',
  idle: ['ready'],
  owns: [ConfigMap],
  edits: { 'spec.app': 'applied' },
  watch: [{ type: ConfigMap, concerns: (part, { spec }) => part.metadata.labels?.app === spec.app }],
  async observe(c) {
    const actual = (await c.get(ConfigMap, c.name))?.data ?? {};
    const isCurrent = isDeepStrictEqual(Object.entries(actual).sort(), (await readEntries(c)).sort());
    return { facts: { isCurrent }, status: { keys: Object.keys(actual).length } };
  },
  select: ({ facts }) => (facts.isCurrent ? 'ready' : 'merging'),
  flows: [flow('merge', { on: 'merging', tasks: [checkParts, merge] })],
});

export default defineOperator({
  name: 'bundle',
  definitions: [bundle],
  rescue: defineRescue({ ...api, kind: 'BundleRescue' }),
});
