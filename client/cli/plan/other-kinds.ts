/** The kinds that `get` and `describe` accept besides those of DR plans. */
import { isCalled, type KindDescriptor } from '../../../api/core/kind-descriptor.js';
import { isOwnKind, kindOf } from './resources.js';

/** Resolves a kind name or alias among the kinds that have no commands of their own. */
export async function anyKindOf(word: string): Promise<KindDescriptor | undefined> {
  if (kindOf(word) !== undefined) return undefined;
  return (await anyKinds()).find((kind) => isCalled(kind, word));
}

/** Lists those kinds. They are loaded on demand, because loading their schemas doubles the time of a short command. */
export async function anyKinds(): Promise<readonly KindDescriptor[]> {
  const { KINDS } = await import('../../../api/kinds.js');
  return KINDS.filter(({ kind }) => !isOwnKind(kind));
}
