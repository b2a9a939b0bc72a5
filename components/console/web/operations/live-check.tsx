/** Requests the check that belongs to an operation when its dialog opens, and shows the result there (S14.5). */
import { useEffect, useState, type ReactNode } from 'react';
import { sameJson } from '../../../../api/core/documents/json-diff.js';
import type { OperationResult, Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { postJson } from '../state/api.js';
import { Table } from '../ui/layout.js';
import { ProblemNotice } from '../ui/states.js';
import { createNameSuffix } from './draft.js';

/** @param props.id of the operation that requests the check, and of the table that has its result */
export function LiveCheck({ id }: { id: string }): ReactNode {
  const t = useText();
  const { view, address } = useObject();
  const offered = view.operations.find((operation) => operation.id === id);
  const [request] = useState(
    () => offered && { object: { ...address, uid: view.uid }, operation: { id, write: offered.write } },
  );
  const [problem, setProblem] = useState<Problem>();
  useEffect(() => {
    if (request === undefined) return;
    const body = { ...request, inputs: {}, nameSuffix: createNameSuffix() };
    void postJson<OperationResult>('/api/operations', body).then((reply) =>
      setProblem(reply.ok ? undefined : reply.problem),
    );
  }, [request]);
  if (request === undefined) return undefined;
  // Each result changes the next request, so the same one means that the table is from an earlier check.
  if (sameJson(offered?.write, request.operation.write))
    return problem === undefined ? (
      <small role="status">{t.readingTargets}</small>
    ) : (
      <ProblemNotice problem={problem} />
    );
  const table = view.tables?.find((one) => one.id === id);
  if (table === undefined) return undefined;
  return (
    <div className="comparison verbs">
      <Table
        label={t.term(table.title)}
        columns={table.columns.map(t.term)}
        rows={table.rows.map(({ cells }) => cells)}
      />
      {table.note !== undefined && <small>{table.note}</small>}
    </div>
  );
}
