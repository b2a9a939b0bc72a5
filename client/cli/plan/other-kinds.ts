/** The kinds that `get` and `describe` accept besides those of DR plans. */
import { matchesKindName, type KindDescriptor } from '../../../api/core/kind-descriptor.js';
import { isPlanKind, parsePlanKind } from './resources.js';

/** Resolves a kind name or alias among the kinds that have no commands of their own. */
export async function findOtherKind(word: string): Promise<KindDescriptor | undefined> {
  if (parsePlanKind(word) !== undefined) return undefined;
  return (await loadOtherKinds()).find((kind) => matchesKindName(kind, word));
}

/** Lists those kinds. They are loaded on demand, because loading their schemas doubles the time of a short command. */
export async function loadOtherKinds(): Promise<readonly KindDescriptor[]> {
  const { KINDS } = await import('../../../api/kinds.js');
  return KINDS.filter(({ kind }) => !isPlanKind(kind));
}
