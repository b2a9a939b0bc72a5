import { afterEach, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { ConfigMap } from '../../api/task-flow/built-in.js';
import type { AdmissionContext } from '../../api/task-flow/definition.js';
import { defineResource } from '../../api/task-flow/define-resource.js';
import { defineKind } from '../../api/task-flow/kind.js';
import { defineOperator } from '../../api/task-flow/operator.js';
import { defineRescue } from '../../api/task-flow/rescue.js';
import type { ReviewedObject } from '../core/admission/review.js';
import { WEBHOOK_PATHS } from '../webhook/configuration.js';
import { flowRules } from './review.js';

const api = { group: 'example.com', version: 'v1' };
const Cache = defineKind({
  ...api,
  kind: 'Cache',
  description: 'A cache.',
  spec: z.object({ settings: z.string().default('standard') }),
  statuses: ['running'],
});
const cache = defineResource(Cache, {
  initial: 'running',
  idle: ['running'],
  observe: () => Promise.resolve({ facts: undefined }),
  select: () => 'running',
  flows: [],
  admission: {
    warn: async ({ spec, get }) =>
      (await get(ConfigMap, spec.settings)) === undefined
        ? [{ path: 'spec.settings', message: `${spec.settings} does not exist` }]
        : [],
  },
});
const operator = defineOperator({
  name: 'cache',
  definitions: [cache],
  rescue: defineRescue({ ...api, kind: 'CacheRescue' }),
});

const withSpec = (spec: object): ReviewedObject => ({ metadata: { name: 'c' }, spec });
const findNothing = () => Promise.resolve(undefined);

async function review(get: AdmissionContext['get'], object?: ReviewedObject, oldObject?: ReviewedObject) {
  const rules = flowRules(
    operator,
    () => Promise.resolve(true),
    () => ({ get, list: () => Promise.resolve([]) }),
  );
  const request = { uid: 'u', kind: 'Cache', operation: '', user: 'eve', namespace: 'n', object, oldObject };
  return rules(WEBHOOK_PATHS.validate, request);
}

afterEach(() => void vi.useRealTimers());

it('warns about a new or changed spec that is valid, and about nothing else [F1.9]', async () => {
  const [plain, other] = [withSpec({}), withSpec({ settings: 'other' })];
  const responses = await Promise.all([
    review(findNothing, plain),
    review(findNothing, other, plain),
    review(findNothing, plain, plain),
    review(findNothing, undefined, plain),
    review(findNothing, withSpec({ settings: 7 })),
  ]);
  expect(responses).toMatchObject([
    { allowed: true, warnings: [expect.stringMatching(/spec\.settings.*standard does not exist/)] },
    { allowed: true, warnings: [expect.stringContaining('other does not exist')] },
    { allowed: true, warnings: [] },
    { allowed: true, warnings: [] },
    { allowed: false, warnings: [] },
  ]);
});

it('allows the request if a lookup fails, and reports that the check did not run [F1.9]', async () => {
  expect(await review(() => Promise.reject(new Error('forbidden')), withSpec({}))).toEqual({
    allowed: true,
    warnings: ['the operator could not check this Cache for warnings: forbidden'],
  });
});

it('responds although a lookup never does [F1.9]', async () => {
  vi.useFakeTimers();
  const response = review(() => new Promise(() => undefined), withSpec({}));
  await vi.runAllTimersAsync();
  expect(await response).toEqual({
    allowed: true,
    warnings: [expect.stringContaining('no result within 2 s')],
  });
});
