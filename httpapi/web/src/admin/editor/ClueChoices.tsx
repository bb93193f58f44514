import type { Schemas } from '../../data/model';
import { editor as editorText } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import { TableChoices, type Choices } from '../ui/TableChoices';

interface Props {
  imported?: Schemas['Import'];
  choices: Choices;
  onChange: (choices: Choices) => void;
}

/** Asks how a table of clues is read, beside its first clue. */
export function ClueChoices(props: Props) {
  const first = props.imported?.rows?.[0];
  const { answers = [], options = answers } = first ?? {};

  return (
    <TableChoices {...props} meanings={editorText.columns.meanings}>
      {first && (
        <>
          <strong dir="auto">{[...(first.other?.title ?? []), first.task].join(' ')}</strong>
          {options.map((text, i) =>
            answers.includes(text) ? (
              <Chip key={i} tone="good">
                ✓ {text}
              </Chip>
            ) : (
              <Chip key={i}>{text}</Chip>
            ),
          )}
        </>
      )}
    </TableChoices>
  );
}
