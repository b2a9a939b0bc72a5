import type { FieldValidation } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import type { PriorDocument } from './prior.js';
import type { Subresource } from '../../../api/plan/validate/manifest-parts.js';

export type ObjectOperation = 'Create' | 'Apply' | 'Patch' | 'Replace' | 'Delete';

/** How a label selector found an object. */
export interface SelectedObject {
  /** The selector. */
  by: string;
  /** The object as it was then. */
  object: KubeObject;
  /** Its count then, if that has been read. */
  replicas?: number;
  /** Another client is known to have deleted it since. */
  isGone?: boolean;
  /** Delete only. An earlier attempt may have deleted it. */
  mayBeDeleted?: boolean;
}

/** One object and the operation to perform on it. */
export interface ObjectTask {
  operation: ObjectOperation;
  /** The rendered object with its namespace, without Drover's marks. */
  object: KubeObject;
  /** Apply only. If false, an ownership conflict is an error. */
  force?: boolean | undefined;
  /** Patch only. Determines how lists are merged. Without it, they are replaced, as with `merge`. */
  patchType?: 'merge' | 'strategic' | undefined;
  /** Delete only. Replaces the object's own grace period. */
  gracePeriodSeconds?: number | undefined;
  /** How unknown fields are handled. The default, Strict, rejects them. */
  fieldValidation?: FieldValidation | undefined;
  /** Apply and Patch only. The subresource to write instead of the object itself. */
  subresource?: Subresource | undefined;
  /** Subresource `scale` only. An object that has replicas is not written. */
  onlyIfStopped?: boolean | undefined;
  /** Set if a label selector found the object. */
  selected?: SelectedObject | undefined;
  /** The state recorded before the effect, if there is something to restore. */
  prior?: PriorDocument | undefined;
}

export const mayCreate = ({ operation, selected, subresource }: ObjectTask): boolean =>
  operation !== 'Patch' && operation !== 'Delete' && selected === undefined && subresource === undefined;
