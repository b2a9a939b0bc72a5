/** What all parts of an import share. */
import type { Answer, Model } from './answers.js';

/** Something that a person has to do, or should know. */
export interface ImportFinding {
  /** `missing`: it must be given before it works; `left`: it is not carried over; `note`: look at it. */
  effect: 'missing' | 'left' | 'note';
  /** Of what: a kind and a name, or a file. */
  about: string;
  message: string;
}

/** What the conversion is told. */
export interface ConvertOptions {
  namespace: string;
  /** Account that workspaces act as. */
  serviceAccount?: string;
  /** Image of Jobs, for workspaces in k8s. */
  jobImage?: string;
  /** Files of configurations, by the name of their workspace. */
  configurations: ReadonlyMap<string, Record<string, string>>;
}

/** What all parts of the conversion share. */
export interface Conversion extends ConvertOptions {
  of: (model: Model) => Answer[];
  /** Name of the object with an id of the original. */
  named: (model: 'workspace' | 'runTask' | 'notification', id: string | undefined) => string | undefined;
  find: (finding: ImportFinding) => void;
}
