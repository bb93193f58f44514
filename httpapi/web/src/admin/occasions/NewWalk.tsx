import { editor as editorText } from '../../i18n/console';
import type { JsonObject } from '../editor/json';
import { Scratch } from '../editor/Scratch';
import { Page } from '../ui';

const words = editorText.create;

export default function NewWalk() {
  const settings = (document: JsonObject) => ({ ...document, occasion: 'walk' });

  return (
    <Page title={words.occasions.walk.title} back={{ to: 'new', label: words.title }}>
      <Scratch asksOrder asksTeams making="walk" settings={settings} />
    </Page>
  );
}
