/** The descriptor that defines an action type. Each type has a file in this folder, and `table.ts` lists them all. */
import type { z } from 'zod';
import type { Problem } from '../../core/problem.js';
import type { Policy } from '../policy.js';
import type { Scalar } from '../schema/common.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import type { StepInput } from './step-input.js';

/**
 * The properties of a type that workflow code needs. It reads them from `traits.ts` because it must not load schemas.
 */
export interface ActionTraits {
  /** Workflow code runs the action itself, without an activity or a handler. */
  readonly isStep?: true;
  /**
   * The action waits, possibly for days. It uses separate concurrency slots, and a cancellation does not wait for it to
   * finish.
   */
  readonly isWait?: true;
  /**
   * The action sends a request before it waits, so it is settled after a cancellation. Other waits have no side
   * effects.
   */
  readonly asksFirst?: true;
  /**
   * What the action started may keep running for a while after deletion (a Job's pods), so stopping it has its own time
   * limit.
   */
  readonly lingers?: true;
  /**
   * Set if the type has no automatic inverse, so that only a custom rollback can undo it. The value is the noun phrase
   * used in messages, such as `an HTTP action`.
   */
  readonly noInverse?: string;
}

/** The result of checking one field of an action against policy. */
export interface FieldPolicyResult {
  /** Field path, relative to the action. */
  at: string;
  /** Why the field is rejected, or undefined if it is allowed. */
  why: string | undefined;
}

/** An object that an action writes to its own cluster, with sample values in place of placeholders. */
export interface WrittenObject {
  path: string;
  /** Message prefix that identifies the document in a multi-document manifest. */
  which: string;
  object: Record<string, unknown>;
  /** Unknown fields are dropped instead of rejected. */
  isLenient: boolean;
  /** The object is a strategic merge patch. */
  isStrategic: boolean;
}

/**
 * Defines an action type. `Block` is the value of the type's field in an action. Omitted members have the defaults
 * documented below. Any string in a block may contain placeholders for parameters and for outputs of finished actions.
 * The handler renders them, and a validation common to all types checks that they can be resolved.
 */
export interface ActionDescriptor<Block = unknown> {
  /** The action field that holds the block. Types share a field only if they have the same schema. */
  readonly field: string;
  readonly schema: z.ZodType<Block>;
  /** The field's description in the API reference. */
  readonly title: string;
  /**
   * What a preflight does for this type:
   * - `writes`: sends the handler's writes as a server-side dry run, as the ServiceAccount that the run will use.
   * - `inspect`: calls the handler's read-only check.
   * - `nothing`: the action changes nothing in a cluster, and there is nothing to check before it runs.
   */
  readonly preflight: 'writes' | 'inspect' | 'nothing';
  /** Default: a handler runs the action and undoes it. */
  readonly traits?: ActionTraits;

  /**
   * Allowed values of the block's `operation`, which defaults to Create. Prior state is captured for every operation
   * except Create, and a Patch needs a custom rollback. If absent, the type has no operations and nothing is captured.
   */
  readonly operations?: readonly string[];
  /** A Patch is undone automatically, and so needs no custom rollback. */
  readonly undoesPatch?: true;
  /** Block fields that hold a CEL condition over the action's result. */
  readonly conditions?: readonly string[];
  /** Prior state is captured even though the type has no operations. */
  readonly captures?: true;
  /** Replace deletes and recreates the object. Default: it is overwritten in place. */
  readonly recreates?: true;
  /** The action creates objects that `hookCleanup` can delete. */
  readonly creates?: true;
  /** The action can run against another cluster through `target`. Default: `target` is rejected. */
  readonly targetable?: true;
  /** A block field without which the action cannot have a `target` after all. */
  readonly targetNeeds?: string;
  /** The block fields that may contain secrets. The handler renders them with `readActionSecrets`. */
  readonly secretFields?: readonly string[];
  /** The result is seen only by the worker, so the action can declare `secretOutputs`. */
  readonly hasSecretOutputs?: true;
  /** The type supports `waitReady`. */
  readonly waitsReady?: true;
  /** The type supports `clusterExecutionMode: PerCluster` together with `waitReady`. */
  readonly perCluster?: true;
  /** The action needs an answer from a user. A revert never waits for one. */
  readonly asksUser?: true;
  /** The default `timeout`, in milliseconds. Default: 5 minutes. */
  readonly timeoutMs?: number;
  /** The type retries failures itself, so `retryPolicy` applies to them only if it differs from the default. */
  readonly hasOwnBackoff?: true;
  /**
   * How Delete mode treats the action in a workflow that does not define its own deletion. `derived` deletes the object
   * identified by the block's `name` and `namespace`, `kept` runs the action unchanged, and `first` runs it unchanged
   * before all others. Default: the action is skipped.
   */
  readonly deletion?: 'derived' | 'kept' | 'first';
  /** Outputs specific to this type. Each is optional. */
  readonly outputs?: Readonly<Record<string, z.ZodType>>;
  /**
   * The output that references the first object written. When a status must be shrunk, this output is dropped if it
   * duplicates `created`.
   */
  readonly reference?: string;
  /** The output field that is dropped first when a status must be shrunk. The output then gets `truncated: true`. */
  readonly bulk?: readonly [output: string, field: string];
  /** Maximum size of the action's outputs in a status, in bytes. Default: 700. */
  readonly outputBytes?: number;
  /** Block fields that hold an object name or a namespace. They are validated again after parameters are rendered. */
  readonly names?: Readonly<Record<string, 'label' | 'subdomain'>>;
  /** The block field that holds manifests. Their names are also validated again after rendering. */
  readonly manifest?: string;

  /** Validates a block. Placeholders, references and operations are validated separately for all types. */
  check(block: Block, step: StepFields, path: string): Problem[];
  /** Returns recommendations after validation, such as a field that should be set. Default: none. */
  advise?(block: Block, step: StepFields, path: string): Problem[];
  /** Whether the action has no side effects and so nothing to undo. Default: false. */
  changesNothing?(block: Block): boolean;
  /**
   * The CEL variables that hold the action's result. The handler supplies their values. Default: none, and the action
   * cannot declare outputs.
   */
  resultVariables?(block: Block): readonly string[];
  /** Whether the action repeats a request until a condition holds, so that it is scheduled like a wait. */
  polls?(block: Block): boolean;
  /** Whether `interruptible` defaults to false. */
  runsToEnd?(block: Block): boolean;
  /** Whether the run continues if the action fails. Default: false. */
  isOptional?(block: Block): boolean;
  /** The input with which workflow code runs the action itself. If undefined (the default), an activity runs it. */
  step?(block: Block, step: StepFields, params: Record<string, Scalar>): StepInput | undefined;
  /** Validates a block again once the run's parameters are known. Default: no problems. */
  checkFilledIn?(block: Block, params: Record<string, Scalar>, path: string): Problem[];
  /** Checks the statically known parts of the block against policy. Default: nothing is rejected. */
  refusals?(block: Block, policy: Policy, planNamespace: string): FieldPolicyResult[];
  /** The objects that the action writes, for validation against the schemas of their kinds. Default: none. */
  objects?(block: Block, path: string): WrittenObject[];
  /**
   * Whether the block contains a secret and must stay out of Temporal's history. Default: decided by parameter names.
   */
  carriesSecret?(block: Block): boolean;
  /** Detail that `drover describe` prints besides the name, type and operation. Default: none. */
  summary?(block: Block): string;
}
