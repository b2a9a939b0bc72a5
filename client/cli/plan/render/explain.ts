/** Renders a view model as an explanation: the state, each problem with its cause and fix, and what to do next (O9.2). */
import { formatDuration } from '../../../../api/core/duration.js';
import { cutText } from '../../../../api/core/text.js';
import type {
  Tone,
  ViewClock,
  ViewModel,
  ViewOperation,
  ViewProblem,
  ViewWait,
} from '../../../../api/core/view-model.js';
import { findReason } from '../../../../api/plan/reasons.js';
import { fieldLines } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { oneLine, wrapText } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';

export interface ExplainOptions {
  style: Style;
  now: number;
  /** Terminal width in columns, or undefined if the output is not a terminal. */
  width: number | undefined;
  formatCommand: (command: string) => string;
}

/** `describe` has the further items and the whole messages. */
const MAX_ITEMS = 5;
const MAX_TEXT = 600;

const COLORS = {
  idle: 'dim',
  running: 'active',
  waiting: 'warn',
  success: 'good',
  warning: 'warn',
  failure: 'bad',
} as const satisfies Record<Tone, keyof Style>;

const plain = (text: string): string => cutText(oneLine(text), MAX_TEXT, '…');

export function explainView(
  object: { word: string; name: string },
  view: ViewModel,
  options: ExplainOptions,
): string[] {
  const { style, now, width } = options;
  const details = options.formatCommand(`describe ${object.word}/${object.name}`);
  const limit = <T>(items: readonly T[], render: (item: T) => string[]): string[][] => [
    ...items.slice(0, MAX_ITEMS).map(render),
    items.length > MAX_ITEMS ? [`… and ${items.length - MAX_ITEMS} more.`] : [],
  ];
  const prose = [
    describeState(object, view, style),
    ...limit(view.problems, (problem) => describeProblem(problem, options)),
    [...limit(view.waits, (wait) => [describeWait(wait, now)]).flat(), ...describeClock(view.clock, now)],
  ].map((lines) => (width === undefined ? lines : lines.flatMap((line) => wrapIndented(line, width))));
  const facts = [...view.facts, ...view.links.map(({ label, name }) => ({ label, value: name }))];
  const paragraphs = [
    ...prose,
    fieldLines(
      facts.map(({ label, value }) => [label, plain(value)]),
      style,
    ),
    // Commands are never wrapped, so that they can be copied.
    fieldLines([...listNextCommands(object.name, view, options), ['Details', details]], style),
  ];
  return paragraphs
    .filter((lines) => lines.length > 0)
    .flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}

function wrapIndented(line: string, width: number): string[] {
  const indent = /^ */.exec(line)?.[0] ?? '';
  return wrapText(line.trimStart(), width - indent.length).map((part) => indent + part);
}

function describeState(
  { word, name }: { word: string; name: string },
  view: ViewModel,
  style: Style,
): string[] {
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
    ...describeReason(reason, style),
  ];
}

function describeProblem(
  { subject, step, tone, reason, message, since }: ViewProblem,
  { style, now }: ExplainOptions,
): string[] {
  const when =
    since === undefined ? '' : step === undefined ? ` (${age(since, now)} ago)` : ` ${age(since, now)} ago`;
  return [
    `${style[COLORS[tone]](plain(subject))}${when}${reason === undefined ? '.' : `: ${plain(reason)}`}`,
    ...(message === '' ? [] : [`  ${plain(message)}`]),
    ...describeReason(reason, style),
  ];
}

function describeReason(reason: string | undefined, style: Style): string[] {
  const { cause, fix } = findReason(reason) ?? {};
  return [
    ...(cause === undefined ? [] : [`  ${style.dim('Cause:')} ${cause}`]),
    ...(fix === undefined ? [] : [`  ${style.dim('Fix:')} ${fix}`]),
  ];
}

/** Whole seconds, because the moment of reading is not more exact. */
const formatSeconds = (ms: number): string => formatDuration(Math.round(ms / 1000) * 1000);

function describeWait({ message, since, until }: ViewWait, now: number): string {
  const waited = since === undefined ? '' : ` for ${age(since, now)}`;
  const left = until === undefined ? '' : ` (${formatSeconds(Date.parse(until) - now)} left)`;
  return `Waiting${waited}${left}: ${plain(message)}`;
}

function describeClock(clock: ViewClock | undefined, now: number): string[] {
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

/** A run that needs nothing gets no suggestion, although it could be paused, cancelled or reverted. */
function listNextCommands(
  name: string,
  view: ViewModel,
  { formatCommand }: ExplainOptions,
): [string, string][] {
  const shownSteps = new Set(view.waits.slice(0, MAX_ITEMS).map(({ step }) => step));
  const isSuggested = ({ id, step }: ViewOperation): boolean =>
    id === 'revert'
      ? view.phase !== 'Succeeded'
      : id !== 'pause' && id !== 'cancel' && (step === undefined || shownSteps.has(step));
  return view.operations.filter(isSuggested).map((operation, index) => {
    const inputs = operation.inputs
      .filter(({ isRequired }) => isRequired)
      .map((input) => ` --${input.name} TEXT`);
    const command = `${operation.id} ${name}${selectAction(view, operation.step)}${inputs.join('')}`;
    return [index === 0 ? 'Next' : 'Or', formatCommand(command)];
  });
}

/** Names an action by its name if that is unambiguous and safe to paste into a shell, and otherwise by its position. */
function selectAction({ steps }: ViewModel, step: string | undefined): string {
  if (step === undefined) return '';
  const actions = steps.filter(({ level }) => level === 'action');
  const action = actions.find(
    ({ id, parent, phase }) => id === step || (parent === step && phase === 'Failed'),
  );
  if (action === undefined) return '';
  const isUsable =
    /^[a-z][\w.-]{0,62}$/i.test(action.name) &&
    actions.filter(({ name }) => name === action.name).length === 1;
  return ` --action ${isUsable ? action.name : action.id}`;
}
