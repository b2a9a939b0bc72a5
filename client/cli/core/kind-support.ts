/** What a system adds to `get`, `describe`, `explain` and `watch`. A kind without it uses its columns and view model. */
import type { KindName, PrinterColumn } from '../../../api/core/kind-descriptor.js';
import type { ViewModel, ViewDetails } from '../../../api/core/view/model.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ClusterConnection } from './cluster.js';
import type { CommandContext } from './context.js';
import type { OutputFormat } from './output-format.js';
import type { Style } from './render/style.js';

/** A kind that the command line can name. */
export interface CliKind extends KindName {
  /** Set if the kind was read from a CRD or a descriptor. Otherwise the columns are loaded on demand. */
  columns?: readonly PrinterColumn[];
  /** Set for the kinds of operators. */
  role?: 'flows' | 'rescue';
}

/** An object that a command shows. The context and the connection select the object's namespace. */
export interface Subject<T = KubeObject> {
  context: CommandContext;
  cluster: ClusterConnection;
  kind: CliKind;
  object: T;
}

/** The columns of a list, starting with NAME. Cells are ready for the terminal. */
export interface KindTable<T = KubeObject> {
  header: readonly string[];
  row(object: T, options: { style: Style; now: number }): string[];
}

export interface WatchFlags {
  output?: OutputFormat | undefined;
  /** Whether to keep watching while the object waits for a user. */
  untilEnd?: boolean | undefined;
  /** For placements. */
  until?: 'Available' | 'Completed' | undefined;
}

/** What the current user can do about an object. */
export interface NextSteps {
  /** Without the name of the CLI. */
  commands: string[];
  /** Sentences, such as why another user must approve. */
  notes?: string[];
}

export type KindDetails = ViewDetails & { next?: NextSteps };

export interface KindSupport<T = KubeObject> {
  /** Used unless `-n` is passed. Default: the context's namespace. */
  defaultNamespace?: string;
  isNewestFirst?: boolean;
  table?: KindTable<T>;
  /** A faster way to the printer columns than loading the schemas of all systems. */
  loadColumns?(): Promise<readonly PrinterColumn[]>;
  /** Returns the error for a cluster that lacks the CRD. */
  explainMissingCrd?(context: CommandContext): Error;
  /** Reads the other objects that the view model needs. */
  loadViewOptions?(subject: Subject<T>): Promise<{ results?: Record<string, string> }>;
  /** What `describe` shows beyond the view model. `flags` has all options of the command. */
  loadDetails?(subject: Subject<T>, view: ViewModel, flags: object): Promise<KindDetails>;
  suggest?(subject: Subject<T>, view: ViewModel): NextSteps | Promise<NextSteps>;
  /** Follows the object to its end, and returns the exit code. */
  watch?(subject: Subject<T>, flags: WatchFlags): Promise<number>;
  /** Released forms of `-o json` that the system's own command group keeps. */
  groupOutput?: Partial<Record<'describe' | 'explain', (subject: Subject<T>) => Promise<unknown>>>;
}

/** Forgets the type of the objects. The API server has validated them against the schema of their kind. */
export const defineKindSupport = <T>(support: KindSupport<T>): KindSupport =>
  support as unknown as KindSupport;
