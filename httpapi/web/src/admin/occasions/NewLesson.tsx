import { FileUp } from 'lucide-preact';
import { editor as editorText } from '../../i18n/console';
import { FileButton } from '../../ui/FileButton';
import { Scratch } from '../editor/Scratch';
import { Page } from '../ui';

const words = editorText.create;

export default function NewLesson() {
  return (
    <Page title={words.occasions.lesson.title} back={{ to: 'new', label: words.title }}>
      <Scratch
        occasion="lesson"
        making="quiz"
        defaultPoints={1}
        onCreated={async (_, questions) => (questions > 0 ? 'live' : 'build')}
        tools={(list) => (
          <div>
            <FileButton icon={FileUp} accept="" onFile={list.addFile}>
              {words.choose}
            </FileButton>
          </div>
        )}
      />
    </Page>
  );
}
