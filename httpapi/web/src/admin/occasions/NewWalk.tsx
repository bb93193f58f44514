import { editor as editorText } from '../../i18n/console';
import { useQuery } from '../data';
import { mapItems } from '../editor/items';
import { asList, asObject, equal, type JsonObject } from '../editor/json';
import { Scratch } from '../editor/Scratch';
import { validate } from '../editor/server';
import { Page } from '../ui';
import { addressWarningOf, NeedsPublicAddress } from '../ui/AddressWarning';

const words = editorText.create;

/** The importer gives each check-in a code too, which a walk has no sheet for. */
const withoutSpareCodes = (document: JsonObject) => mapItems(document, 'clues', withoutSpareCode);

function withoutSpareCode(clue: JsonObject): JsonObject {
  const answers = asList(clue.answers);
  if (!answers.some((answer) => asObject(answer).kind === 'geo')) return clue;
  return { ...clue, answers: answers.filter((answer) => !equal(answer, { kind: 'code' })) };
}

export default function NewWalk() {
  // Only the server knows which address the cards will have.
  const check = useQuery('walk', () => validate({ id: 'walk', occasion: 'walk' })).data;
  const warning = addressWarningOf(check);

  return (
    <Page title={words.occasions.walk.title} back={{ to: 'new', label: words.title }}>
      {warning && <NeedsPublicAddress warning={warning} />}
      <Scratch asksOrder asksTeams occasion="walk" making="walk" settings={withoutSpareCodes} />
    </Page>
  );
}
