/**
 * Connects the interpreter to the worker side of a definition without Temporal. The test decides which calls are
 * answered, and when.
 */
import { errorToFlowReply } from '../../../activities/task-flow/errors.js';
import { executeWorkerRequest } from '../../../activities/task-flow/perform.js';
import { canonicalJson } from '../../../api/core/json.js';
import type { Attempt, ReadContext } from '../../../api/task-flow/context.js';
import type { Definition } from '../../../api/task-flow/definition.js';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import { applyFlowView, withFailedGeneration } from '../../../crd-bridge/task-flow/status.js';
import { buildFlowCall, takeDueCalls } from '../../../workflows/task-flow/scheduling.js';
import type { FlowCall, FlowReply, Rescue, ObjectStanding } from '../../../workflows/task-flow/contract.js';
import { applyFlowReply } from '../../../workflows/task-flow/replies.js';
import { initialFlowState } from '../../../workflows/task-flow/state.js';
import type { CallSlot } from '../../../workflows/task-flow/state.js';
import { queueRescueHint, recordChange } from '../../../workflows/task-flow/steering.js';

const IDENTITY = { kind: 'Thing', namespace: 'n', name: 'thing', uid: 'u' };
const overTheWire = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

export class InterpreterDriver {
  definition: Definition;
  /** Fields that task contexts get in addition to those that the workflow sends. */
  context: Partial<Attempt> = {};
  state = initialFlowState('u/1');
  now = 1_000_000;
  object: FlowObject = { metadata: { ...IDENTITY, generation: 1 }, spec: {} };
  standing: ObjectStanding = {};
  readonly open = new Map<CallSlot, FlowCall>();
  /** The statuses that were written. */
  readonly trace: string[] = [];
  readonly events: string[] = [];
  readonly answers: string[] = [];

  constructor(definition: Definition) {
    this.definition = definition;
  }

  /**
   * Starts the calls that are due.
   * @returns when the next call is due
   */
  start(): number {
    // Serialize the state, as continue-as-new does.
    if (this.open.size === 0) this.state = overTheWire(this.state);
    if (this.state.ending === 'over') return Infinity;
    const { due, nextAt } = takeDueCalls(this.state, this.now);
    for (const { slot, request } of due) {
      if (this.open.has(slot)) throw new Error(`two calls at once in slot ${slot}`);
      this.open.set(slot, overTheWire(buildFlowCall(this.state, IDENTITY, request)));
    }
    return nextAt;
  }

  /** Executes an open call. The fence stops a call that was interrupted. */
  async answer(slot: CallSlot, loss?: 'call' | 'answer'): Promise<void> {
    const call = this.open.get(slot);
    if (call === undefined) return;
    const reply =
      loss === 'call' || this.state.calls[slot]?.isCut === true ? undefined : await this.serve(call);
    this.open.delete(slot);
    applyFlowReply(
      this.state,
      slot,
      reply === undefined || loss !== undefined ? { kind: 'lost' } : overTheWire(reply),
      this.now,
    );
  }

  /** Answers every call while `ms` of virtual time passes. */
  async run(ms = 900): Promise<this> {
    const end = this.now + ms;
    for (let steps = 0; steps < 100_000; steps += 1) {
      const nextAt = this.start();
      const [slot] = this.open.keys();
      if (slot !== undefined) await this.answer(slot);
      else this.now = Math.min(nextAt, end);
      if (slot === undefined && nextAt > end) return this;
    }
    throw new Error('the interpreter never becomes idle');
  }

  hint(verb: string, targetStatus?: string): this {
    queueRescueHint(this.state, { verb, targetStatus });
    return this;
  }

  /** Changes the object's pause or deletion state. Without an argument, increments its generation. */
  change(standing?: ObjectStanding): this {
    if (standing === undefined) this.object.metadata.generation = (this.object.metadata.generation ?? 0) + 1;
    this.standing = { ...this.standing, ...standing };
    recordChange(this.state, 'object');
    return this;
  }

  reason(type: string): string | undefined {
    return this.object.status?.conditions?.find((condition) => condition.type === type)?.reason;
  }

  private async serve(call: FlowCall): Promise<FlowReply> {
    const { request } = call;
    const { definition, object, standing } = this;
    switch (request.op) {
      case 'mirror':
        object.status = applyFlowView(
          definition.kind,
          object,
          withFailedGeneration(definition, request.view),
          new Date(this.now),
        );
        if (this.trace.at(-1) !== request.view.status) this.trace.push(request.view.status);
        this.events.push(...request.events.map(({ reason, message }) => `${reason}: ${message}`));
        return { kind: 'done' };
      case 'confirm':
        return { kind: 'confirmed', rescue: { ...request.hint, by: 'a test' } as Rescue };
      case 'answer':
        this.answers.push(request.refusal?.reason ?? 'Successful');
        return { kind: 'done' };
      case 'acquire':
      case 'release':
        return { kind: 'done' };
      default: {
        const { generation } = object.metadata;
        if (canonicalJson(standing) !== canonicalJson(call.standing))
          return { kind: 'changed', standing, generation };
        const noop = (): void => undefined;
        const context = {
          ...this.context,
          object,
          spec: object.spec,
          status: call.status,
          inherited: call.takenUp === true,
          log: { debug: noop, info: noop, warn: noop },
        } as ReadContext;
        const timing = { backoffMs: 1000, quietMs: 0, now: () => this.now };
        const reply = await executeWorkerRequest(
          { ...call, request },
          {
            definition,
            context,
            timing,
            withEffects: (step, { key, round }) => ({ ...step, key, round }) as Attempt,
          },
        ).catch(errorToFlowReply);
        return { generation, ...reply };
      }
    }
  }
}
