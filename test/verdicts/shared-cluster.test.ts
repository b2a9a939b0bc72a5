/** Histories of several plans in a cluster that others change (docs/dev/testing.md#the-model-test-of-a-shared-cluster). */
import { beforeAll, expect, it } from 'vitest';
import { checkHistories } from './shared-cluster/check.js';
import { prepareStack } from './shared-cluster/cluster.js';
import { EXAMPLES } from './shared-cluster/examples.js';
import { generateHistories } from './shared-cluster/histories.js';
import type { History } from './shared-cluster/histories.js';

const { DROVER_MODEL_CASES = 10, DROVER_MODEL_SEED = 1, DROVER_MODEL_HISTORY } = process.env;
const [count, seed] = [Number(DROVER_MODEL_CASES), Number(DROVER_MODEL_SEED)];
const TIMEOUT_MS = 15 * 60_000 + count * 20_000;
/** Fewer histories may miss a rule by chance. */
const MIN_HISTORIES_FOR_ALL_RULES = 100;

beforeAll(prepareStack);

it(
  'the examples keep the rules, and each rule applies to one of them',
  async () => {
    const examples = Object.entries(EXAMPLES).map(([name, history]) => ({ name, history }));
    expect(await checkHistories(examples)).toEqual({ failures: [], unused: [] });
  },
  TIMEOUT_MS,
);

it(
  'generated histories keep the rules',
  async () => {
    const histories =
      DROVER_MODEL_HISTORY === undefined
        ? generateHistories(seed, count).map((history, n) => ({
            name: `seed ${seed}, history ${n}`,
            history,
          }))
        : [{ name: 'given', history: JSON.parse(DROVER_MODEL_HISTORY) as History }];
    const { failures, unused } = await checkHistories(histories);
    expect(failures).toEqual([]);
    expect(histories.length < MIN_HISTORIES_FOR_ALL_RULES ? [] : unused).toEqual([]);
  },
  TIMEOUT_MS,
);
