/** The objects that refer to the open one, and the files of a report. */
import type { ReactNode } from 'react';
import type { ConsoleKind } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { ListTable } from '../lists/list-table.js';
import { listTopic } from '../lists/use-rows.js';
import { useLive } from '../state/live.js';
import { Card } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';
import { useObject } from './context.js';

const REPORT_FILES = ['report.html', 'report.html.sig', 'report.json', 'report.json.sig'];

export function RelatedList({ kind, column }: { kind: ConsoleKind; column: string }): ReactNode {
  const { namespace, name } = useObject().address;
  return (
    <Card>
      <WhenReady live={useLive(listTopic(kind, namespace))}>
        {(state) => (
          <ListTable kind={kind} state={state} showsNamespace={false} where={{ column, value: name }} />
        )}
      </WhenReady>
    </Card>
  );
}

export function ReportOfRun({ kind }: { kind: ConsoleKind }): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  return (
    <Card>
      <WhenReady live={useLive(listTopic(kind, address.namespace))}>
        {({ rows }) => {
          // Reports outlive their runs, so only the UID in the name rules out an earlier run with the same name.
          const report = Object.values(rows).find(
            ({ name, cells }) => cells.Execution === address.name && name.endsWith(view.uid.slice(0, 8)),
          );
          return report === undefined ? <Empty>{t.noReport}</Empty> : <ReportFiles name={report.name} />;
        }}
      </WhenReady>
    </Card>
  );
}

export function ReportFiles({ name }: { name: string }): ReactNode {
  const t = useText();
  const { namespace = '' } = useObject().address;
  const pathOf = (file: string): string =>
    `/api/report?${new URLSearchParams({ namespace, name, file }).toString()}`;
  return (
    <div className="fields padded">
      <p>
        <a className="button primary" href={pathOf('report.html')} target="_blank" rel="noreferrer">
          {t.openReport}
        </a>
      </p>
      <p>{t.verifyReport}</p>
      <p className="urls">
        {REPORT_FILES.map((file) => (
          <a key={file} href={`${pathOf(file)}&download`} download>
            {file}
          </a>
        ))}
      </p>
      <pre className="command">
        {'drover report key > drover.pem\ndrover report verify DIRECTORY --key drover.pem'}
      </pre>
    </div>
  );
}
