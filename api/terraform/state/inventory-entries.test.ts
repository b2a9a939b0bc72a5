import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { compareInventories, toInventoryEntry, type InventoryEntry } from './inventory-entries.js';
import { createSecretMask } from '../secret-mask.js';
import { instanceKey } from './state.js';
import { readPlannedSensitivePaths, readStateResources } from './resources.js';

const streamOf = (value: unknown): Readable => Readable.from([Buffer.from(JSON.stringify(value))]);
const PROVIDER = 'module.m.provider["registry.terraform.io/acme/cloud"].east';
const servers = (...instances: object[]) => ({
  mode: 'managed',
  type: 'server',
  name: 'a',
  provider: PROVIDER,
  instances,
});
const attribute = (value: string) => ({ type: 'get_attr', value });
const index = (value: string | number) => ({ type: 'index', value: { value, type: typeof value } });

async function entriesOf(resources: object[], chosen: string[] = []): Promise<InventoryEntry[]> {
  const mask = createSecretMask();
  mask.addSecret('canary');
  const entries: InventoryEntry[] = [];
  await readStateResources(streamOf({ resources }), (found) =>
    entries.push(toInventoryEntry(found, { chosen, mask })),
  );
  return entries;
}

describe('an inventory', () => {
  it('lists managed instances with their chosen attributes [T31.1]', async () => {
    const attributes = { id: 7, tags: { Name: 'web' }, disks: [{ size: 10 }], zone: null, other: 'x' };
    const entries = await entriesOf(
      [
        {
          ...servers({ index_key: 'a"b', attributes }, { index_key: 0, deposed: 'ab12' }),
          module: 'module.m',
        },
        { ...servers({ attributes }), mode: 'data' },
      ],
      ['tags.Name', 'disks.0.size', 'zone', 'missing.x', 'constructor', 'disks.length'],
    );
    const common = { type: 'server', provider: 'registry.terraform.io/acme/cloud', withheld: [] };
    expect(entries.map(({ resource }) => resource)).toEqual([
      {
        ...common,
        address: 'module.m.server.a["a\\"b"]',
        id: '7',
        attributes: { 'tags.Name': 'web', 'disks.0.size': 10 },
      },
      { ...common, address: 'module.m.server.a[0]', id: null, deposed: 'ab12', attributes: {} },
    ]);
  });

  it('withholds values that are sensitive, contain sensitive parts, copy them or contain a secret [T31.2]', async () => {
    const instance = {
      index_key: 'canary',
      attributes: {
        id: 'db:s3cr3t',
        input: { value: { user: 'app', password: 's3cr3t' }, type: ['object', {}] },
        rules: [
          { name: 'a', token: 'x' },
          { name: 'b', token: 'y' },
        ],
        labels: { 'has-canary': true },
      },
      sensitive_attributes: [
        [attribute('input'), index('password')],
        [attribute('rules'), index(0), attribute('token')],
      ],
    };
    const chosen = [
      'input',
      'input.user',
      'input.password',
      'input.value',
      'rules.1.name',
      'rules.1.token',
      'labels',
    ];
    const [entry] = await entriesOf([servers(instance)], chosen);
    expect(entry?.resource).toMatchObject({ address: 'server.a["[redacted]"]', id: null });
    expect(entry?.resource.attributes).toEqual({ 'input.user': 'app', 'rules.1.name': 'b' });
    expect(entry?.resource.withheld).toEqual(['id', 'input', 'input.password', 'rules.1.token', 'labels']);
  });

  it('learns from the plan which attributes the provider declares sensitive [T31.2]', async () => {
    const change = {
      before_sensitive: false,
      after_sensitive: { result: true, keys: [{}, { secret: true }] },
    };
    const plan = {
      resource_changes: [{ module_address: 'module.m', type: 't', name: 'n', index: 1, change }],
    };
    const paths = await readPlannedSensitivePaths(streamOf(plan));
    expect(paths.get(instanceKey({ module: 'module.m', type: 't', name: 'n', index: 1 }))).toEqual([
      ['result'],
      ['keys', '1', 'secret'],
    ]);
  });

  it('reports what was added, changed and removed among 5,000 resources [T31.3]', async () => {
    const state = (from: number, changes: Record<number, object>) =>
      servers(
        ...Array.from({ length: 5000 }, (_, at) => at + from).map((n) => ({
          index_key: n,
          attributes: { id: `i-${n}`, size: 1, tags: null, ...changes[n] },
        })),
      );
    const after = state(1, { 1: { size: 2 }, 2: { id: 'new' }, 3: { tags: {} } });
    expect(compareInventories(await entriesOf([state(0, {})]), await entriesOf([after]))).toEqual({
      added: [{ address: 'server.a[5000]', type: 'server', id: 'i-5000' }],
      changed: [
        { address: 'server.a[1]', type: 'server', id: 'i-1' },
        { address: 'server.a[2]', type: 'server', id: 'new', previous_id: 'i-2' },
      ],
      removed: [{ address: 'server.a[0]', type: 'server', id: 'i-0' }],
    });
  });
});
