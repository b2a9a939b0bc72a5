import { useEffect, useRef, type ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import { useWindowed } from './windowed.js';

/** As in the style sheet. */
const LINE_HEIGHT = 20;
/** An approver searches a plan with the browser, which finds only rendered lines. */
const MAX_WHOLE_LINES = 2000;

export interface Line {
  text: string;
  style?: Tone | 'heading' | undefined;
}

export function Lines({
  label,
  lines,
  followsEnd = false,
}: {
  label: string;
  lines: readonly Line[];
  followsEnd?: boolean;
}): ReactNode {
  const { setScroller, visible, before, after, scrollTo } = useWindowed(lines, LINE_HEIGHT, MAX_WHOLE_LINES);
  const isAtEnd = useRef(followsEnd);
  const shown = useRef(0);
  useEffect(() => {
    if (isAtEnd.current && shown.current !== lines.length) scrollTo(lines.length - 1);
  });
  return (
    <div
      className="scroll lines"
      ref={setScroller}
      tabIndex={0}
      role="group"
      aria-label={label}
      onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
        shown.current = lines.length;
        isAtEnd.current = followsEnd && scrollHeight - scrollTop - clientHeight < 2 * LINE_HEIGHT;
      }}
    >
      <div style={{ paddingTop: before, paddingBottom: after }}>
        {visible.map(([{ text, style }, index]) => (
          <div key={index} className={style}>
            {text}
          </div>
        ))}
      </div>
    </div>
  );
}
