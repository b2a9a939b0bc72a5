/** Returns a logger that prefixes lines with the elapsed seconds, and a signal that aborts on SIGINT or SIGTERM. */
export function openSessionConsole(): { begun: number; log: (line: string) => void; signal: AbortSignal } {
  const begun = Date.now();
  const abort = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => abort.abort());
  return {
    begun,
    log: (line) =>
      void process.stdout.write(`${((Date.now() - begun) / 1000).toFixed(1).padStart(7)}  ${line}\n`),
    signal: abort.signal,
  };
}
