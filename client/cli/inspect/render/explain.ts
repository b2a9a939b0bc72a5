/** Renders a view model as an explanation: the state, each problem with its cause and fix, and what to do next (O9.2). */
import { formatDuration } from '../../../../api/core/duration.js';
import { cutText } from '../../../../api/core/text.js';
import type { Tone, ViewClock, ViewModel, ViewProblem, ViewWait } from '../../../../api/core/view/model.js';
import { fieldLines } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { oneLine, wrapText } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import type { NextSteps } from '../../core/kind-support.js';

export interface ExplainOptions {
  style: Style;
  now: number;
  /** Terminal width in columns, or undefined if the output is not a terminal. */
  width: number | undefined;
  formatCommand: (command: string) => string;
  /** Whether to show all items and whole messages. */
  isComplete?: boolean;
}

export interface Explanation {
  word: string;
  name: string;
  view: ViewModel;
  next: NextSteps;
  /** The command that shows everything. */
  details: string;
  findReason(this: void, reason: string | undefined): { cause: string; fix: string | undefined } | undefined;
}

/** `-o wide` has the further items and the whole messages. */
const MAX_ITEMS = 5;
const MAX_TEXT = 600;

interface Layout extends Pick<ExplainOptions, 'style' | 'now'>, Pick<Explanation, 'findReason'> {
  /** Makes untrusted text safe for the terminal. */
  plain: (text: string) => string;
}

const COLORS = {
  idle: 'dim',
  running: 'active',
  waiting: 'warn',
  success: 'good',
  warning: 'warn',
  failure: 'bad',
} as const satisfies Record<Tone, keyof Style>;

export function explainView(explanation: Explanation, options: ExplainOptions): string[] {
  const { view, next, details, findReason } = explanation;
  const { style, now, width, formatCommand, isComplete = false } = options;
  const plain = (text: string): string =>
    isComplete ? oneLine(text) : cutText(oneLine(text), MAX_TEXT, '…');
  const layout = { style, now, findReason, plain };
  const maxItems = isComplete ? Infinity : MAX_ITEMS;
  const limit = <T>(items: readonly T[], render: (item: T) => string[]): string[][] => [
    ...items.slice(0, maxItems).map(render),
    items.length > maxItems ? [`… and ${items.length - maxItems} more.`] : [],
  ];
  const prose = [
    describeState(explanation, layout),
    ...limit(view.problems, (problem) => describeProblem(problem, layout)),
    [
      ...limit(view.waits, (wait) => [describeWait(wait, layout)]).flat(),
      ...describeClock(view.clock, layout),
    ],
  ].map((lines) => (width === undefined ? lines : lines.flatMap((line) => wrapIndented(line, width))));
  const facts = [...view.facts, ...view.links.map(({ label, name }) => ({ label, value: name }))];
  const commands = next.commands.map(
    (command, index) => [index === 0 ? 'Next' : 'Or', oneLine(formatCommand(command))] as const,
  );
  const paragraphs = [
    ...prose,
    fieldLines(
      facts.map(({ label, value }) => [oneLine(label), plain(value)]),
      style,
    ),
    // Commands are never wrapped, so that they can be copied. Notes can contain commands.
    (next.notes ?? [])
      .filter(
        (note) =>
          !view.problems
            .slice(0, maxItems)
            .some(({ message }) => message !== note && plain(message).endsWith(note)),
      )
      .map(oneLine),
    fieldLines([...commands, ['Details', formatCommand(details)]], style),
  ];
  return paragraphs
    .filter((lines) => lines.length > 0)
    .flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}

function wrapIndented(line: string, width: number): string[] {
  const indent = /^ */.exec(line)?.[0] ?? '';
  return wrapText(line.trimStart(), width - indent.length).map((part) => indent + part);
}

function describeState({ word, name, view }: Explanation, layout: Layout): string[] {
  const { style, plain, findReason } = layout;
  const { phase, tone, reason, message = '', problems, waits } = view;
  const state = `${word.charAt(0).toUpperCase()}${word.slice(1)} ${style.bold(name)} is ${style[COLORS[tone]](plain(phase))}`;
  if (waits.length > 0) return [`${state} and waits for a user.`];
  // The message of a failure repeats its problems, and so does a reason that one of them has.
  const isRepeated = problems.some((problem) => problem.reason === reason);
  const shown = problems.some((problem) => problem.tone === 'failure') ? '' : plain(message);
  if (isRepeated || reason === undefined) return [shown === '' ? `${state}.` : `${state}: ${shown}`];
  const isFine = findReason(reason) === undefined && tone !== 'failure';
  return [
    `${state}${isFine ? '' : ` (${plain(reason)})`}${shown === '' ? '.' : `: ${shown}`}`,
    ...describeReason(reason, layout),
  ];
}

function describeProblem(
  { subject, step, tone, reason, message, since }: ViewProblem,
  layout: Layout,
): string[] {
  const { style, now, plain } = layout;
  const when =
    since === undefined ? '' : step === undefined ? ` (${age(since, now)} ago)` : ` ${age(since, now)} ago`;
  return [
    `${style[COLORS[tone]](plain(subject))}${when}${reason === undefined ? '.' : `: ${plain(reason)}`}`,
    ...(message === '' ? [] : [`  ${plain(message)}`]),
    ...describeReason(reason, layout),
  ];
}

function describeReason(reason: string | undefined, { style, findReason }: Layout): string[] {
  const { cause, fix } = findReason(reason) ?? {};
  return [
    ...(cause === undefined ? [] : [`  ${style.dim('Cause:')} ${cause}`]),
    ...(fix === undefined ? [] : [`  ${style.dim('Fix:')} ${fix}`]),
  ];
}

/** Whole seconds, because the moment of reading is not more exact. */
const formatSeconds = (ms: number): string => formatDuration(Math.round(ms / 1000) * 1000);

function describeWait({ message, since, until }: ViewWait, { now, plain }: Layout): string {
  const waited = since === undefined ? '' : ` for ${age(since, now)}`;
  const left = until === undefined ? '' : ` (${formatSeconds(Date.parse(until) - now)} left)`;
  return `Waiting${waited}${left}: ${plain(message)}`;
}

function describeClock(clock: ViewClock | undefined, { now, plain }: Layout): string[] {
  if (clock === undefined) return [];
  const { state, measured, deadline } = clock;
  const rto = `the RTO of ${plain(clock.target)}`;
  if (measured !== undefined)
    return [`Recovered in ${plain(measured)}, ${state === 'Met' ? 'within' : 'beyond'} ${rto}.`];
  if (deadline === undefined) return [];
  const remainingMs = Date.parse(deadline) - now;
  return [
    state === 'Missed' || remainingMs <= 0
      ? `Not recovered within ${rto}.`
      : `${formatSeconds(remainingMs)} of ${rto} remain.`,
  ];
}
