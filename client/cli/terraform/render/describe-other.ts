import { TERRAFORM_KINDS } from '../../../../api/terraform/kinds.js';
import type { KubeObject } from '../../../../kube/object.js';
import { describeGenericObject } from '../../core/any-kind.js';
import type { Style } from '../../core/render/style.js';
import type { TfKind } from '../objects.js';

/** Describes an object whose status has only conditions, by showing its columns and conditions. */
export function describeSimpleTfObject(
  kind: TfKind,
  object: object,
  options: { style: Style; now: number },
): string[] {
  const descriptor = TERRAFORM_KINDS.find((each) => each.kind === kind);
  return descriptor === undefined ? [] : describeGenericObject(descriptor, object as KubeObject, options);
}
