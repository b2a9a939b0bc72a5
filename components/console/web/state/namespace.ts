/** The namespace that the lists show. It is part of their address, so that a colleague who opens that sees the same rows. */
import { useEffect } from 'react';
import { useLocation, useSearch } from 'wouter';
import { navigate } from 'wouter/use-browser-location';
import { createStore, useStore } from './store.js';

const PARAMETER = 'namespace';

const readAddress = (): string | undefined =>
  new URLSearchParams(location.search).get(PARAMETER) ?? undefined;

/** It outlasts a link that names no namespace, but not the tab. */
const selected = createStore(readAddress() ?? '');

export function selectNamespace(name: string): void {
  selected.set(name);
  const query = new URLSearchParams(location.search);
  if (name === '') query.delete(PARAMETER);
  // An object's address has its own namespace.
  else if (!location.pathname.startsWith('/objects/')) query.set(PARAMETER, name);
  const search = query.size === 0 ? '' : `?${query.toString()}`;
  if (search !== location.search) navigate(location.pathname + search + location.hash, { replace: true });
}

/** Undefined stands for all namespaces. */
export const useNamespace = (): string | undefined => useStore(selected) || undefined;

export function useNamespaceInAddress(): void {
  const [[path], search] = [useLocation(), useSearch()];
  useEffect(() => selectNamespace(readAddress() ?? selected.get()), [path, search]);
}
