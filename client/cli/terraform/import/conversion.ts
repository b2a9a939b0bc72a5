/** Types shared by all parts of an import. */
import type { ResponseObject, ImportModel } from './responses.js';

/** Something that the user must do or should know. */
export interface ImportFinding {
  /** `missing`: required input that the user must supply; `left`: not imported; `note`: worth reviewing. */
  effect: 'missing' | 'left' | 'note';
  /** The subject: a kind and a name, or a file. */
  about: string;
  message: string;
}

export interface ConvertOptions {
  namespace: string;
  /** The ServiceAccount that the workspaces run as. */
  serviceAccount?: string;
  /** The Job image for workspaces with execution mode k8s. */
  jobImage?: string;
  /** Configuration files by workspace name. */
  configurations: ReadonlyMap<string, Record<string, string>>;
}

/** The context shared by all steps of the conversion. */
export interface ImportContext extends ConvertOptions {
  of: (model: ImportModel) => ResponseObject[];
  /** Returns the Kubernetes name of the object that has this id on the source platform. */
  named: (model: 'workspace' | 'runTask' | 'notification', id: string | undefined) => string | undefined;
  find: (finding: ImportFinding) => void;
}
