import { editor as editorText } from '../../i18n/console';
import type { JsonObject } from '../editor/json';
import { Scratch } from '../editor/Scratch';
import { Page } from '../ui';

const words = editorText.create;

export default function NewLesson() {
  const settings = (document: JsonObject) => ({ ...document, occasion: 'lesson', solo: true, leaderboard: 'none' });

  return (
    <Page title={words.occasions.lesson.title} back={{ to: 'new', label: words.title }}>
      <Scratch making="quiz" settings={settings} />
    </Page>
  );
}
