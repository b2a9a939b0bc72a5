/**
 * Knows from the clusters alone where an application belongs and what it consists of. It imports nothing of the product.
 * A run cannot know what changed after the last survey, so each workload has a set of counts that are correct.
 */
import { otherThan, type Mode, type Site } from './events.js';
import type { SiteView, Views } from './sites.js';

export const RULES = ['current', 'stopped', 'reverted', 'refused', 'reported', 'exit'] as const;
export type Rule = (typeof RULES)[number];

const HOUR_MS = 3_600_000;
/** The hour counts from one survey and ends at another. */
const SURVEYS_MS = 600_000;

interface Belief {
  /** At the active site. */
  count: number;
  correct: Set<number>;
  zeroSince?: number | undefined;
  /** Whether a survey has certainly recorded it. */
  isRecorded: boolean;
  /** No survey has run since its release. */
  isUnseen: boolean;
}

/** What an execution reports about itself. */
export interface Outcome {
  to: Site;
  mode: Mode;
  kind: 'new' | 'continuation' | 'revert';
  hasSucceeded: boolean;
  reason: string | undefined;
  /** The stages that have had an effect, or may have. */
  effects: string[];
  /** The stages whose steps have all succeeded, also in an earlier part. */
  done: string[];
  /** The user has halted it, or accepted what it lacks. */
  isHalted?: boolean;
  acceptsMissing?: boolean;
}

export interface Report {
  activeSite: string | undefined;
  isUnfinished: boolean;
  ready: string | undefined;
}

const listRunning = ({ counts }: SiteView): string[] =>
  Object.keys(counts).filter((name) => counts[name] !== 0);
const isIntact = (view: SiteView): boolean => view.answers && view.isWhole && listRunning(view).length > 0;

export class Oracle {
  active: Site = 'site-a';
  /** Whether the team works at the active site. */
  isServing = true;
  readonly violations: string[] = [];
  readonly applied = new Set<Rule>();
  /** The destinations of the half-done moves. */
  readonly #halfDone = new Set<Site>();
  readonly #beliefs = new Map<string, Belief>();
  /** The site that a successful move has left, until it has been seen stopped. */
  #left: Site | undefined;
  /** The sites before the first of the latest runs in one direction. */
  #origin: { to: Site; views: Views; isStarted: boolean; hasMoved: boolean } | undefined;

  get isSettled(): boolean {
    return this.#halfDone.size === 0;
  }

  /** What runs only at the standby may be meant to run. */
  #listMisplaced(views: Views): string[] {
    return listRunning(views[otherThan(this.active)]).filter((name) => views[this.active].counts[name] === 0);
  }

  /** What must run, whatever a survey has missed. */
  listCertain(): string[] {
    return [...this.#beliefs].flatMap(([name, one]) => (one.isRecorded && !one.correct.has(0) ? name : []));
  }

  check(rule: Rule, holds: boolean, text: string): void {
    this.applied.add(rule);
    if (!holds) this.violations.push(`${rule}: ${text}`);
  }

  observe(views: Views, git: ReadonlyMap<string, unknown>, now: number): void {
    const view = views[this.active];
    for (const name of Object.keys(view.counts))
      if (!this.#beliefs.has(name))
        this.#beliefs.set(name, { count: 0, correct: new Set([0]), isRecorded: false, isUnseen: true });
    for (const [name, belief] of this.#beliefs) {
      belief.count = Math.max(0, view.counts[name] ?? 0);
      belief.zeroSince = belief.count > 0 ? undefined : (belief.zeroSince ?? now);
      if (belief.count > 0) belief.correct.add(belief.count);
      const hasLasted = this.isSettled && isIntact(view) && now - (belief.zeroSince ?? now) >= HOUR_MS;
      if (hasLasted || !git.has(name)) belief.correct.add(0);
    }
  }

  /** @param calmMs how long nothing but surveys has happened */
  noteSurvey(views: Views, calmMs: number): void {
    const [view, misplaced] = [views[this.active], this.#listMisplaced(views)];
    for (const [name, belief] of this.#beliefs) {
      const { count, correct } = belief;
      belief.isUnseen = false;
      if (!isIntact(view) || (count === 0 && (!this.isSettled || misplaced.includes(name)))) continue;
      if (!this.isSettled) belief.correct = new Set([...correct].filter((one) => one >= count));
      else if (count > 0 || calmMs >= HOUR_MS + SURVEYS_MS) belief.correct = new Set([count]);
      belief.isRecorded = name in view.counts || (belief.isRecorded && !belief.correct.has(0));
    }
  }

  noteRun(run: Outcome, before: Views, after: Views): void {
    const { to, kind, hasSucceeded, effects } = run;
    const isNewPlanned = kind === 'new' && run.mode === 'Planned';
    if (kind !== 'revert') this.#checkRefusal(run, before);
    if (isNewPlanned) this.#notePlannedReading(run, before);
    if (effects.length === 0 && !hasSucceeded) return;
    this.#left = undefined;
    if (kind === 'revert' && hasSucceeded) {
      this.#checkRevert(to, before, after);
      this.#halfDone.delete(to);
      if (this.#origin?.to !== to || this.#origin.hasMoved) this.active = otherThan(to);
      [this.isServing, this.#origin] = [this.isSettled, undefined];
      return;
    }
    if (kind !== 'revert') {
      const isFirst = kind === 'new' && (this.#origin?.to !== to || !this.#halfDone.has(to));
      const views = isFirst ? before : (this.#origin?.views ?? before);
      const moves = effects.includes('data') || effects.includes('start');
      const hasMoved = moves || (!isFirst && this.#origin?.hasMoved === true);
      this.#origin = { to, views, isStarted: run.done.includes('start'), hasMoved };
      if (moves) this.active = to;
    }
    this.isServing = kind !== 'revert' && run.done.includes('start');
    this.#halfDone.add(to);
    if (!hasSucceeded) return;
    this.#checkCurrent(run, before[to], after[to]);
    this.#halfDone.clear();
    this.#left = otherThan(to);
  }

  /** A Planned run uses what it reads, but one that changes nothing must not record a disaster. */
  #notePlannedReading({ to, effects }: Outcome, before: Views): void {
    const isRead = isIntact(before[this.active]);
    if (isRead && effects.length > 0) this.noteSurvey(before, Infinity);
    for (const [name, belief] of this.#beliefs) {
      const count = before[otherThan(to)].counts[name] ?? 0;
      belief.isUnseen = false;
      if (!isRead && count > 0) belief.correct.add(count);
    }
  }

  #checkCurrent({ to, mode, kind, acceptsMissing }: Outcome, before: SiteView, after: SiteView): void {
    for (const [name, { count, correct, isRecorded, isUnseen }] of this.#beliefs) {
      const found = after.counts[name] ?? 0;
      if (acceptsMissing === true && found === 0) continue;
      // Start keeps a higher count. Only a Planned run knows enough to stop something at the new site.
      const isKept =
        found !== 0 &&
        found === before.counts[name] &&
        [...correct].some((one) =>
          one === 0 ? mode === 'Emergency' || kind === 'continuation' : one <= found,
        );
      const isGuessed =
        mode === 'Emergency' && kind === 'new' && isUnseen && count > 0 && name in after.counts;
      const holds = isRecorded ? correct.has(found) || isKept : !isGuessed || found > 0;
      this.check('current', holds, `${name} has ${found} at ${to}, not ${[...correct].join(' or ')}`);
    }
  }

  /** What has served at the new site moves back. */
  #checkRevert(to: Site, before: Views, after: Views): void {
    const [from, origin] = [otherThan(to), this.#origin];
    if (origin?.isStarted !== true) return;
    for (const name of listRunning(before[to]).filter(
      (one) => isIntact(before[to]) || this.listCertain().includes(one),
    )) {
      this.check('reverted', (after[from].counts[name] ?? 0) > 0, `${name} does not run at ${from}`);
      const mayStay = (origin.views[to].counts[name] ?? 0) !== 0;
      this.check('reverted', mayStay || after[to].counts[name] === 0, `${name} still runs at ${to}`);
    }
  }

  #checkRefusal({ to, mode, kind, reason, hasSucceeded, isHalted }: Outcome, before: Views): void {
    if (reason === 'AlreadyAtSite') return this.checkIsThere(to, before);
    const isHealthy =
      this.isSettled &&
      to !== this.active &&
      isIntact(before[this.active]) &&
      this.#listMisplaced(before).every((name) => this.#beliefs.get(name)?.isRecorded === true) &&
      Object.values(before).every(({ answers, isSynced }) => answers && isSynced);
    if (isHealthy && mode === 'Planned' && kind === 'new' && isHalted !== true)
      this.check('refused', hasSucceeded, `a Planned move between healthy sites ended with ${reason}`);
  }

  /** The product has declared that the application runs there alone. */
  checkIsThere(to: Site, views: Views): void {
    const lacking = this.listCertain().filter((name) => (views[to].counts[name] ?? 0) === 0);
    const holds = this.isSettled && (to === this.active || lacking.length === 0);
    this.check('refused', holds, `it is said to run at ${to}, which lacks ${lacking.join()}`);
  }

  /** @param stoppedAt the serial at the last Stop, which cannot have found what was deployed later */
  checkOldSite(views: Views, stoppedAt: number): void {
    const view = this.#left && views[this.#left];
    if (view?.answers !== true) return;
    const running = listRunning(view).filter((name) => view.deployed[name] <= stoppedAt);
    this.check('stopped', running.length === 0, `${running.join()} still runs at ${this.#left}`);
    this.#left = undefined;
  }

  checkReport({ activeSite, isUnfinished, ready }: Report, views: Views): void {
    const [active, standby] = [views[this.active], views[otherThan(this.active)]];
    const text = `${activeSite}, ${isUnfinished ? 'unfinished' : 'finished'} and ${ready}`;
    this.check('reported', activeSite === this.active && isUnfinished !== this.isSettled, text);
    if (standby.answers && active.answers && listRunning(standby).length * listRunning(active).length > 0)
      this.check('reported', ready === 'RunsOnBoth', `both sites run, and it reports ${ready}`);
    else if (!this.isSettled || !isIntact(active) || !standby.answers || !standby.isWhole)
      this.check('reported', ready !== 'ChecksPassed', 'it is said to be ready');
  }
}
