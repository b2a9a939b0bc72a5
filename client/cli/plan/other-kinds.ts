/** The kinds that `get` and `describe` accept besides those of DR plans. */
import { isCalled, type KindDescriptor } from '../../../api/core/kind-descriptor.js';
import { isOwnKind, kindOf } from './resources.js';

/** The kind that a word means, among those that have no commands of their own. */
export async function anyKindOf(word: string): Promise<KindDescriptor | undefined> {
  if (kindOf(word) !== undefined) return undefined;
  return (await anyKinds()).find((kind) => isCalled(kind, word));
}

/** All of these kinds. Loaded on demand: their schemas take as long as all the rest of a short command. */
export async function anyKinds(): Promise<readonly KindDescriptor[]> {
  const { KINDS } = await import('../../../api/kinds.js');
  return KINDS.filter(({ kind }) => !isOwnKind(kind));
}
