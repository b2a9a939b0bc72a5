/** Yields the values of two sources as they come, each with the index of its source, until either ends. */
export async function* merge<A, B>(
  first: AsyncIterator<A>,
  second: AsyncIterator<B>,
): AsyncGenerator<[0, A] | [1, B]> {
  const sources = [first, second];
  const ask = (index: number): Promise<{ index: number; result: IteratorResult<A | B> }> => {
    const asked = sources[index]!.next().then((result) => ({ index, result }));
    // It may fail while the consumer handles a value of the other source.
    asked.catch(() => undefined);
    return asked;
  };
  const pending = [ask(0), ask(1)];
  try {
    for (;;) {
      const { index, result } = await Promise.race(pending);
      if (result.done === true) return;
      yield [index, result.value] as [0, A] | [1, B];
      pending[index] = ask(index);
    }
  } finally {
    // One may be waiting for an event, and then ends with its signal.
    for (const source of sources) source.return?.().catch(() => undefined);
  }
}
