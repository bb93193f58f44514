import { FileUp } from 'lucide-preact';
import { editor as editorText } from '../../i18n/console';
import { FileButton } from '../../ui/FileButton';
import { useQuery } from '../data';
import { NEVER } from '../data/query';
import { WhyPractice } from '../editor/forms/Verdicts';
import type { JsonObject } from '../editor/json';
import { Choice, Scratch } from '../editor/Scratch';
import { validate } from '../editor/server';
import { useFormDraft } from '../editor/storage';
import { Page } from '../ui';

const words = editorText.create;

type Mode = keyof typeof editorText.verdicts.options;

export default function NewLesson() {
  const [mode, setMode] = useFormDraft<Mode>('mode', 'test');
  return (
    <Page title={words.occasions.lesson.title} back={{ to: 'new', label: words.title }}>
      <Scratch
        occasion="lesson"
        making="quiz"
        defaultPoints={1}
        settings={(document) => (mode === 'practice' ? { ...document, verdicts: 'at_once' } : document)}
        onCreated={async (_, questions) => (questions > 0 ? 'live' : 'build')}
        tools={(list) => (
          <div>
            <FileButton icon={FileUp} accept="" onFile={list.addFile}>
              {words.choose}
            </FileButton>
          </div>
        )}
      >
        {(document) => <TestOrPractice document={document} value={mode} onChange={setMode} />}
      </Scratch>
    </Page>
  );
}

function TestOrPractice({ document, ...choice }: { document: JsonObject; value: Mode; onChange: (to: Mode) => void }) {
  const draft = { ...document, id: 'new-lesson-draft' };
  const read = async () => (document.clues ? validate(draft) : undefined);
  const reason = useQuery(JSON.stringify(draft), read, { keep: true, interval: NEVER }).data?.reveals_verdicts;
  if (reason) return <WhyPractice reason={reason} />;
  return <Choice label={editorText.verdicts.label} options={editorText.verdicts.options} {...choice} />;
}
