import { useVirtualizer } from '@tanstack/react-virtual';
import { useState } from 'react';

export interface Windowed<T> {
  /** The `ref` of the element that scrolls. */
  setScroller: (element: HTMLElement | null) => void;
  /** The items to render, with their indexes. */
  visible: (readonly [item: T, index: number])[];
  /** The heights in pixels that stand for the items before and after them. */
  before: number;
  after: number;
  scrollTo: (index: number) => void;
}

/** Up to this many, all items are rendered, so that the browser's search finds them. */
const MAX_WHOLE = 150;

/** Renders only the visible part of a long list, whose rows all have the same height. */
export function useWindowed<T>(items: readonly T[], rowHeight: number, maxWhole = MAX_WHOLE): Windowed<T> {
  const [scroller, setScroller] = useState<HTMLElement | null>(null);
  const virtualizer = useVirtualizer({
    count: items.length,
    getScrollElement: () => scroller,
    estimateSize: () => rowHeight,
    overscan: 10,
    initialRect: { width: 0, height: innerHeight },
  });
  const indexes =
    items.length <= maxWhole ? [...items.keys()] : virtualizer.getVirtualItems().map(({ index }) => index);
  return {
    setScroller,
    visible: indexes.map((index) => [items[index]!, index]),
    before: (indexes[0] ?? 0) * rowHeight,
    after: (items.length - 1 - (indexes.at(-1) ?? -1)) * rowHeight,
    scrollTo: (index) => virtualizer.scrollToIndex(index),
  };
}
