/** Keeps a Wait from passing because it finds no objects in a namespace that does not exist (S8.22). */
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import { findNamespaceDoubt, needsNamespace } from '../objects/missing-namespace.js';
import type { WaitVerdict } from './wait-judge.js';

export interface NamespaceCheck {
  /** An object proves that its namespace has existed. */
  note: (objects: readonly KubeObject[]) => void;
  /** Corrects a verdict, and reads the namespace if that would pass without any object. */
  review: (verdict: WaitVerdict) => Promise<WaitVerdict>;
}

export function createNamespaceCheck(
  { apiVersion, kind, namespace }: { apiVersion: string; kind: string; namespace: string },
  attempt: Attempt,
): NamespaceCheck {
  let isSettled = false;
  let isNamespaced: boolean | undefined;
  let missing: string | undefined;
  return {
    note(objects) {
      isSettled ||= objects.length > 0;
    },
    async review(verdict) {
      if (verdict.kind !== 'met' || isSettled) return verdict;
      isNamespaced ??= (await attempt.kube.resolve(apiVersion, kind)).namespaced;
      const doubt = isNamespaced ? await findNamespaceDoubt(namespace, attempt) : undefined;
      isSettled = doubt === undefined;
      if (doubt === undefined) return verdict;
      if (doubt.kind === 'missing') missing = doubt.message;
      if (!needsNamespace(attempt) || (doubt.kind === 'unreadable' && missing === undefined))
        return { ...verdict, doubt: doubt.message };
      const why = missing && `${missing}, or wait for the absence of the Namespace itself`;
      return { kind: 'waiting', why: why ?? doubt.message, isReported: true };
    },
  };
}
