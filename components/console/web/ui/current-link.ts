import { useEffect, useRef, type RefObject } from 'react';

/** Leaves a part of the previous link visible, which shows that the row scrolls. */
const MARGIN_PX = 48;

/** Returns the `ref` for a row of links, which scrolls on a phone. The current link is shown whenever `key` changes. */
export function useCurrentLinkInView(key: string): RefObject<HTMLElement | null> {
  const row = useRef<HTMLElement>(null);
  useEffect(() => {
    const current = row.current?.querySelector<HTMLElement>('[aria-current]');
    row.current?.scrollTo({ left: (current?.offsetLeft ?? 0) - MARGIN_PX });
  }, [key]);
  return row;
}
