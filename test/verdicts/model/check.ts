import fc from 'fast-check';
import { openBench } from './bench.js';
import { cases } from './cases.js';
import type { Case } from './cases.js';
import { play } from './play.js';

/** A case mostly waits, so several share a stack. */
const LANES = 8;
const SHRINK_MS = Number(process.env.DROVER_MODEL_SHRINK_SECONDS ?? 180) * 1000;

/** @returns the violations */
export async function checkExamples(examples: Record<string, Case>): Promise<string[]> {
  const bench = await openBench();
  try {
    const played = Object.entries(examples).map(async ([name, one]) =>
      (await play(one, bench)).map((text) => `${name}: ${text}`),
    );
    return (await Promise.all(played)).flat();
  } finally {
    await bench.close();
  }
}

/** Plays generated cases, and shrinks the first that fails. @returns the violations */
export async function checkCases(seed: number, count: number): Promise<string[]> {
  const bench = await openBench();
  const property = fc.asyncProperty(cases, async (one) => {
    const [violation] = await play(one, bench);
    if (violation !== undefined) throw new Error(violation);
  });
  const parameters = { seed, numRuns: count, unbiased: true };
  const queue = fc.sample(property, parameters).entries();
  const found: { index: number; text: string }[] = [];
  const lane = async () => {
    for (const [index, [one]] of queue) {
      for (const text of await play(one, bench)) {
        found.push({ index, text: `seed ${seed}, case ${index}: ${text}` });
        process.stderr.write(`${found.at(-1).text}\n`);
      }
      if (index % 10 === 9) process.stderr.write(`played case ${index + 1} of ${count}\n`);
    }
  };
  try {
    await Promise.all(Array.from({ length: LANES }, lane));
    const texts = found.map(({ text }) => text);
    if (found.length === 0 || SHRINK_MS === 0) return texts;
    const shrunk = await fc.check(property, {
      ...parameters,
      numRuns: 1,
      path: String(found[0].index),
      interruptAfterTimeLimit: SHRINK_MS,
    });
    return [
      ...texts,
      `shrunk to ${JSON.stringify(shrunk.counterexample?.[0] ?? 'nothing: it passed when it was played again')}`,
    ];
  } finally {
    await bench.close();
  }
}
