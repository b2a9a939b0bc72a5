/** Keeps an environment for the next files of this Vitest worker, because starting one takes most of a minute. */
import type { EnvironmentName } from './environment-of.js';

interface Closable {
  close(): Promise<void>;
}

let kept: { name: EnvironmentName; environment: Closable } | undefined;

/** Starts an environment, or resets the one that the previous file used. */
export async function reuseEnvironment<T extends Closable>(
  name: EnvironmentName,
  start: () => Promise<T>,
  reset: (environment: T) => Promise<unknown>,
): Promise<T> {
  if (kept?.name === name) await reset(kept.environment as T);
  else kept = { name, environment: await start() };
  return kept.environment as T;
}

/** Closes the kept environment, unless it is the named one. The global teardown stops the last one. */
export async function closeEnvironmentUnless(name: EnvironmentName | undefined): Promise<void> {
  if (kept === undefined || kept.name === name) return;
  const { environment } = kept;
  kept = undefined;
  await environment.close();
}
