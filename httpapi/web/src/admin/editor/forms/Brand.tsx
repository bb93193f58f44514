import { editor as editorText } from '../../../i18n/console';
import { asText, type Cursor } from '../json';
import { Section, TextField, type Codec } from './fields';
import { PictureField } from './media';

const words = editorText.brand;

/** Style guides often give a color without its #. */
const hex: Codec = { format: asText, parse: (text) => (text.trim() ? text.trim().replace(/^#?/, '#') : undefined) };

/** --brand of ui/tokens.css. */
const DEFAULT_COLOR = '#15372b';

export function Brand({ at }: { at: Cursor }) {
  const color = at.at('color');
  return (
    <Section title={words.title} of={[at]}>
      <p className="muted small">{words.help}</p>
      <TextField verbatim at={color} codec={hex} label={words.color} hint={words.colorHelp} placeholder={DEFAULT_COLOR}>
        <input
          type="color"
          className="input editor-color"
          aria-label={words.pick}
          value={/^#[\da-f]{6}$/i.test(color.text) ? color.text : DEFAULT_COLOR}
          onInput={(event) => color.type(event.currentTarget.value)}
        />
      </TextField>
      <PictureField at={at.at('logo')} label={words.logo} hint={words.logoHelp} />
      <PictureField at={at.at('cover')} label={words.cover} hint={words.coverHelp} />
    </Section>
  );
}
