import { FileUp, FolderUp, X } from 'lucide-preact';
import { useRef, useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { useAction, useHunt } from '../../data';
import type { Cursor } from '../json';
import { uploadMedia } from '../upload';
import { Section } from './fields';
import { UploadProgress } from './media';
import { GroupProblems } from './problems';

/** The upload of a clue's interactive page. */
export function PageSection({ at }: { at: Cursor }) {
  const words = editorText.interactive;
  const hunt = useHunt().id;
  const folder = useRef<HTMLInputElement>(null);
  const file = useRef<HTMLInputElement>(null);
  const [fraction, setFraction] = useState(0);
  const action = useAction();

  function upload({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
    const files = [...(input.files ?? [])];
    input.value = ''; // so that the same files can be chosen again
    if (files.length === 0) return;
    setFraction(0);
    void action.run(async () => {
      const { packPage } = await import('../bundle');
      at.set((await uploadMedia(hunt, await packPage(files), setFraction, 'page')).id);
    });
  }

  return (
    <Section title={words.title} of={[at]} summary={at.text ? words.uploaded : ''}>
      <p className="muted small">{at.text ? words.uploadedHelp : words.help}</p>
      <div className="row wrap">
        <Button icon={FolderUp} disabled={action.busy} onClick={() => folder.current?.click()}>
          {words.folder}
        </Button>
        <Button icon={FileUp} disabled={action.busy} onClick={() => file.current?.click()}>
          {words.file}
        </Button>
        {at.text && (
          <Button variant="quiet" icon={X} onClick={() => at.set(undefined)}>
            {words.remove}
          </Button>
        )}
      </div>
      <input ref={folder} hidden type="file" {...{ webkitdirectory: true }} onChange={upload} />
      <input ref={file} hidden type="file" accept=".zip,.html,.htm" onChange={upload} />
      {action.busy && <UploadProgress name={words.title} fraction={fraction} />}
      <Alert>{action.error}</Alert>
      <GroupProblems at={at} />
    </Section>
  );
}
