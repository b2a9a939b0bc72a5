/** "Run again" opens the start form on the plan's page, which shows what the plan does today (O10.15). */
import { useEffect, useState, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import type { ViewInputs, ViewRepeat } from '../../../../api/core/view/model.js';
import type { OfferedOperation } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { useSession } from '../state/session.js';
import { Notice } from '../ui/states.js';

/** It is not part of the address, so that no link can prepare a run for the user who follows it. */
let pending: { path: string; repeat: ViewRepeat } | undefined;

export function RepeatButton({ repeat }: { repeat: ViewRepeat }): ReactNode {
  const t = useText();
  const [, navigate] = useLocation();
  const { address } = useObject();
  const kind = useSession().kinds.find((one) => one.kind === repeat.link.kind && one.group === address.group);
  if (kind === undefined) return undefined;
  const path = consolePath({ ...address, plural: kind.plural, name: repeat.link.name });
  const go = (): void => {
    pending = { path, repeat };
    navigate(path);
  };
  return (
    <button type="button" onClick={go}>
      {t.runAgain}
    </button>
  );
}

/** Opens the dialog that the user has come for. */
export function RepeatedStart({
  open,
}: {
  open: (operation: OfferedOperation, preset: ViewInputs, omitted: string[]) => void;
}): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  const [{ repeat, operation }] = useState(() => {
    const own = pending?.path === consolePath(address) ? pending.repeat : undefined;
    return { repeat: own, operation: view.operations.find(({ id }) => id === own?.operation) };
  });
  useEffect(() => {
    if (pending === undefined || pending.repeat !== repeat) return;
    pending = undefined;
    if (operation !== undefined) open(operation, repeat.inputs, repeat.omitted);
  });
  return repeat !== undefined && operation === undefined && <Notice tone="warning">{t.cannotRepeat}</Notice>;
}
