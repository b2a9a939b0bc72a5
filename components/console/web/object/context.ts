import { createContext, use } from 'react';
import type { ObjectAddress } from '../../../../api/core/console-path.js';
import type { ViewInputs } from '../../../../api/core/view/model.js';
import type { AccessRules, ConsoleKind, ObjectState, OfferedOperation } from '../../protocol.js';

/** The open object. */
export interface OpenObject {
  kind: ConsoleKind;
  address: ObjectAddress;
  view: ObjectState;
  /** Undefined while the permissions are unknown. */
  access: AccessRules | undefined;
  isLive: boolean;
  openDialog: (operation: OfferedOperation, preset?: ViewInputs) => void;
}

export const ObjectContext = createContext<OpenObject | undefined>(undefined);
export const useObject = (): OpenObject => use(ObjectContext)!;
