import type { ViewModel } from '../../../api/core/view/model.js';
import { buildView, type ViewOptions } from '../../../api/view-models.js';
import type { KubeObject } from '../../../kube/object.js';
import type { CliKind } from '../core/kind-support.js';
import { typeOfKind } from '../core/kind-words.js';

/** Builds the view model that the console also shows (O10.7). */
export const buildObjectView = (kind: CliKind, object: KubeObject, options: ViewOptions = {}): ViewModel =>
  buildView(
    { ...object, ...typeOfKind(kind) },
    { ...options, flowGroups: kind.role === 'flows' ? [kind.group] : [] },
  );
