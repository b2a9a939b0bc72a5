import type { ReactNode } from 'react';
import type { ViewInputs } from '../../../../api/core/view/model.js';
import { findMissingPermissions } from '../../permissions.js';
import type { OfferedOperation } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';

/**
 * A button only opens a dialog, so no single click or key writes anything (O10.8).
 *
 * @param props.hasPrimary whether the first operation is the expected next step
 */
export function OperationButtons({
  operations,
  hasPrimary = false,
  preset,
  children,
}: {
  /** The values that a dialog begins with, as far as it has such inputs. */
  preset?: ViewInputs;
  children?: ReactNode;
  operations: readonly OfferedOperation[];
  hasPrimary?: boolean;
}): ReactNode {
  const t = useText();
  const { access, isLive, openDialog } = useObject();
  if (operations.length === 0 && !children) return undefined;
  const obstacles = operations.map(({ permissions }) => {
    const [missing] = access === undefined ? [] : findMissingPermissions(access, permissions);
    return (
      missing &&
      t.missing(missing.verbs.join(t.or), [missing.resource, missing.name].filter(Boolean).join('/'))
    );
  });
  return (
    <div className="operations" aria-busy={access === undefined}>
      {operations.map((operation, index) => (
        <button
          key={operation.id}
          type="button"
          className={hasPrimary && index === 0 ? 'primary' : undefined}
          disabled={!isLive || access === undefined || obstacles[index] !== undefined}
          title={obstacles[index]}
          onClick={() => openDialog(operation, operation.step === undefined ? preset : undefined)}
        >
          {t.term(operation.label)}
        </button>
      ))}
      {children}
      {/* A phone shows no tooltips. */}
      {hasPrimary && obstacles[0] !== undefined && <small>{obstacles[0]}</small>}
    </div>
  );
}
