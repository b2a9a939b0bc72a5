/**
 * Narrows the plan of a test command. Its prerequisites always stay.
 *
 * @typedef {import('./steps.js').Plan} Plan
 * @typedef {{ step: import('./steps.js').Step, file?: string, area: string }} Item a test file, or a step without files
 */
import { areaOf } from './test-files.js';

/** @param {Plan} plan @returns {Item[]} */
export const listItems = (plan) =>
  plan
    .flat(2)
    .filter(({ isPrerequisite }) => isPrerequisite !== true)
    .flatMap((step) =>
      (step.files ?? [undefined]).map((file) => ({ step, file, area: step.area ?? areaOf(file) })),
    );

/** @param {Plan} plan @param {Item[]} items @returns {Plan} */
function keepItems(plan, items) {
  const narrow = (step) => {
    const own = items.filter((item) => item.step === step);
    if (own.length === 0) return step.isPrerequisite === true ? [step] : [];
    return [{ ...step, files: step.files && own.map(({ file }) => file) }];
  };
  return plan.map((phase) =>
    phase.map((sequence) => sequence.flatMap(narrow)).filter(({ length }) => length > 0),
  );
}

/** @param {Item[]} items @returns {string[]} */
export const listAreas = (items) =>
  [...new Set(items.map(({ area }) => area))].sort((a, b) => a.localeCompare(b));

/** A file that several steps run is taken from the first. `plans` stands for all areas that begin with `plans-`. */
function findNamed(items, name) {
  if (!name.includes('/'))
    return items.filter(
      ({ step, area }) => step.name === name || area === name || area.split('-')[0] === name,
    );
  const named = items.filter(({ file }) => file?.startsWith(name.replace(/^\.\//, '')));
  return named.filter((item) => named.find(({ file }) => file === item.file) === item);
}

/**
 * @param {Plan} plan
 * @param {string[]} names areas, steps and beginnings of paths
 * @returns {Plan}
 * @throws Error if a name selects no test
 */
export function selectNamed(plan, names) {
  if (names.length === 0) return plan;
  const items = listItems(plan);
  const unknown = names.filter((name) => findNamed(items, name).length === 0);
  if (unknown.length > 0) {
    const allowed = [...new Set([...listAreas(items), ...items.map(({ step }) => step.name)])].join(', ');
    throw new Error(
      `this command has no tests for "${unknown.join('", "')}"; give a path of its tests, or one of: ${allowed}`,
    );
  }
  return keepItems(plan, [...new Set(names.flatMap((name) => findNamed(items, name)))]);
}

const listNeededAreas = (items) => listAreas(items.filter(({ step }) => step.needsArea === true));

/**
 * @param {Plan} plan
 * @param {import('./last-run.js').Failure[]} failures
 * @returns {Plan}
 * @throws Error if none of them is a test of this plan
 */
export function selectFailed(plan, failures) {
  const items = listItems(plan);
  const failed = items.filter((item) =>
    failures.some(({ step, file = item.file }) => step === item.step.name && file === item.file),
  );
  if (failed.length === 0)
    throw new Error('the last run has no failed test that --failed could repeat; run the command without it');
  const areas = listNeededAreas(failed);
  return keepItems(
    plan,
    items.filter((item) => failed.includes(item) || areas.includes(item.area)),
  );
}

/**
 * Gives each item, longest first, to the shard that is shortest so far. The result depends only on the checkout.
 *
 * @param {Plan} plan
 * @param {string} shard `I/N`
 * @param {(items: Item[]) => number} estimateSeconds
 * @returns {Plan}
 * @throws Error if there is no such shard, or if it is empty
 */
export function selectShard(plan, shard, estimateSeconds) {
  const [index, count] = (/^(\d+)\/(\d+)$/.exec(shard) ?? []).slice(1).map(Number);
  if (!(index >= 1 && index <= count))
    throw new Error(`--shard is ${JSON.stringify(shard)}; it must be I/N with I from 1 to N, such as 2/4`);
  const parts = listIndivisible(listItems(plan)).sort((a, b) => estimateSeconds(b) - estimateSeconds(a));
  if (count > parts.length)
    throw new Error(
      `--shard is "${shard}", which leaves a shard without a test; N must be at most ${parts.length}`,
    );
  const shards = Array.from({ length: count }, () => ({ items: [], seconds: 0 }));
  for (const part of parts) {
    const shortest = shards.reduce((best, other) => (other.seconds < best.seconds ? other : best));
    shortest.items.push(...part);
    shortest.seconds += estimateSeconds(part);
  }
  return keepItems(plan, shards[index - 1].items);
}

/** @param {Item[]} items @returns {Item[][]} */
function listIndivisible(items) {
  const areas = listNeededAreas(items);
  return [
    ...areas.map((name) => items.filter(({ area }) => area === name)),
    ...items.filter(({ area }) => !areas.includes(area)).map((item) => [item]),
  ];
}
