/** The offer to move a hunt's other times, after its start has been changed in the settings. */

import { useEffect, useState } from 'preact/compat';
import { format } from '../../../i18n';
import { editor as editorText, live } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Alert, Callout } from '../../../ui/Callout';
import { useAction, useQuery } from '../../data';
import { timeOf } from '../../teams/starts';
import { asObject, type Cursor } from '../json';
import { reschedule } from '../server';

export function OtherTimes({ hunt }: { hunt: Cursor }) {
  const [start, end] = [hunt.at('starts_at').text, hunt.at('ends_at').text];
  const { busy, error, run } = useAction();

  // The start that the other times belong to. Whoever changes the end too has chosen a new schedule by hand.
  const [from, setFrom] = useState(start);
  useEffect(() => setFrom(start), [end]);

  // Only the server knows all the times that a hunt can have.
  const by = timeOf(start) - timeOf(from) || 0;
  const move = (to: string) => reschedule({ ...asObject(hunt.value), starts_at: from }, { starts_at: to });
  const otherTimes = useQuery(`${from} ${by !== 0}`, async () => (by === 0 ? 0 : (await move(from)).otherTimes)).data;
  if (by === 0 || !(end || otherTimes)) return null;

  async function moveAll() {
    const { document } = await move(start);
    hunt.update(() => document);
    setFrom(start);
  }
  return (
    <Callout tone="warn">
      <div className="row wrap">
        <p className="editor-banner-text">{editorText.settings.onlyStartMoved}</p>
        <Button busy={busy} onClick={() => run(moveAll)}>
          {live.schedule.moveTimes({ duration: format.duration(Math.abs(by)), later: by > 0 })}
        </Button>
      </div>
      <Alert>{error}</Alert>
    </Callout>
  );
}
