/** One control for each kind of guess. */

import { ArrowRight, Camera, Check, Diff, ImageUp, MapPinCheck, Send } from 'lucide-preact';
import { lazy, use, useEffect, useId, useState } from 'preact/compat';
import { locale, t } from '../../i18n';
import { Button, IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { FileButton } from '../../ui/FileButton';
import { focusOnMount } from '../../ui/focus';
import { Form } from '../../ui/Form';
import { MediaUrl } from '../../ui/MediaUrl';
import { PositionStatus } from '../clues/Direction';
import { placeOf } from '../clues/summary';
import { shrinkPhoto } from '../device/photo';
import { ScanButton } from '../device/ScanButton';
import { useAction } from '../errors';
import { Boundary } from '../frame/Boundary';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import type { ControlProps } from './useSender';

/** The API's limit. */
const MAX_ANSWER = 1000;

const hasDecimalComma = (language?: string) => (0.5).toLocaleString(language).includes(',');
/** A keypad may have only the device's decimal mark. In a German hunt, its "3.142" would be a whole number. */
const KEYPAD_FITS = hasDecimalComma() === hasDecimalComma(locale);

export function TextForm({ clue, sender, disabled }: ControlProps) {
  const [draft, setDraft] = useTeamValue(`${clue.arrive ? 'code' : 'draft'}/${clue.id}`, '');
  const typed = clue.kinds.filter((kind) => ['text', 'number', 'coordinates', 'code'].includes(kind));
  const only = typed.length === 1 ? typed[0] : undefined;

  function submit() {
    if (!draft.trim()) return;
    if (only === 'code') sender.sendCode(draft, () => setDraft(''));
    else sender.send({ clue: clue.id, answer: draft }, () => setDraft(''));
  }
  return (
    <Form onSubmit={submit}>
      {typed.includes('code') && (
        <ScanButton
          variant={clue.kinds.length === 1 ? 'primary' : 'secondary'}
          expect="station"
          disabled={disabled}
          onCode={sender.sendCode}
        >
          {t.code.scanLabel}
        </ScanButton>
      )}
      <Field
        verbatim
        required
        maxLength={MAX_ANSWER}
        enterKeyHint="send"
        inputMode={only === 'number' && KEYPAD_FITS ? 'decimal' : 'text'}
        label={only === 'code' ? t.code.label : only === 'coordinates' ? t.clue.coordinates : t.clue.answer}
        hint={typed.includes('coordinates') ? t.clue.coordinatesHint : undefined}
        value={draft}
        onChange={setDraft}
      >
        {/* The iPhone's decimal keypad has no minus key. */}
        {only === 'number' && (
          <IconButton
            icon={Diff}
            label={t.clue.negate}
            onClick={() => setDraft(draft.startsWith('-') ? draft.slice(1) : `-${draft}`)}
          />
        )}
        {only === 'code' && (
          <Button type="submit" disabled={disabled}>
            {t.clue.submit}
          </Button>
        )}
      </Field>
      {only !== 'code' && (
        <Button type="submit" variant="primary" disabled={disabled}>
          {t.clue.submit}
        </Button>
      )}
    </Form>
  );
}

export function OpenForm({ clue, sender, disabled }: ControlProps) {
  const [draft, setDraft] = useTeamValue(`draft/${clue.id}`, '');
  const id = useId();
  return (
    <Form onSubmit={() => draft.trim() && sender.send({ clue: clue.id, answer: draft }, () => setDraft(''))}>
      <div className="field">
        <label htmlFor={id}>{t.clue.answer}</label>
        <textarea
          id={id}
          className="input question-input"
          dir="auto"
          rows={4}
          required
          maxLength={MAX_ANSWER}
          value={draft}
          onChange={(event) => setDraft(event.currentTarget.value)}
        />
      </div>
      <Button type="submit" variant="primary" disabled={disabled}>
        {t.clue.submit}
      </Button>
    </Form>
  );
}

const Recorder = lazy(() => import('./Recorder'));

export function VideoForm(props: ControlProps) {
  return (
    <Boundary>
      <Recorder {...props} />
    </Boundary>
  );
}

export function ChoiceForm({ clue, sender, disabled }: ControlProps) {
  const [draft, setDraft] = useTeamValue(`choice/${clue.id}`, '');
  const mediaUrl = use(MediaUrl);
  const choices = clue.choices ?? [];
  const selected = choices.map(({ id }) => id).filter((id) => draft.split(',').includes(id));

  function toggle(id: string) {
    const others = clue.multiple ? selected.filter((other) => other !== id) : [];
    setDraft((selected.includes(id) ? others : [...others, id]).join(','));
  }
  return (
    <Form onSubmit={() => sender.send({ clue: clue.id, answer: selected.join(',') }, () => setDraft(''))}>
      <fieldset className="choices">
        <legend>{clue.multiple ? t.clue.chooseMany : t.clue.chooseOne}</legend>
        {choices.map(({ id, text, image }) => (
          <label key={id}>
            <input
              type={clue.multiple ? 'checkbox' : 'radio'}
              name="choice"
              checked={selected.includes(id)}
              onChange={() => toggle(id)}
            />
            {/* A caption would answer a question such as "Which leaf is an oak's?" */}
            {image ? <img src={mediaUrl(image)} alt={text} /> : <bdi className="grow">{text}</bdi>}
          </label>
        ))}
      </fieldset>
      <Button type="submit" variant="primary" icon={Check} disabled={disabled || selected.length === 0}>
        {t.clue.submitChoice}
      </Button>
    </Form>
  );
}

export function Continue({ clue, sender, disabled }: ControlProps) {
  const send = () => sender.send({ clue: clue.id, answer: 'continue' });
  return (
    <Button variant="primary" busy={sender.busy} disabled={disabled} onClick={send}>
      {t.story.continue} <ArrowRight className="directional" />
    </Button>
  );
}

export function CheckIn({ clue, sender, disabled }: ControlProps) {
  return (
    <div className="stack tight">
      <Button
        variant="primary"
        icon={MapPinCheck}
        busy={sender.busy}
        disabled={disabled}
        onClick={() => sender.send({ clue: clue.id })}
      >
        {t.clue.checkIn}
      </Button>
      {!placeOf(clue) && !sender.preparing && <PositionStatus />}
    </div>
  );
}

export function PhotoForm({ clue, sender, disabled }: ControlProps) {
  const [draft, setDraft] = useState<{ photo: Blob; url: string }>();
  const { hunt } = usePlay();
  const action = useAction();
  useEffect(() => () => draft && URL.revokeObjectURL(draft.url), [draft]);

  const choose = (file: File) =>
    action.run(async () => {
      const photo = await shrinkPhoto(file, hunt.photo_size);
      setDraft({ photo, url: URL.createObjectURL(photo) });
    });

  if (draft) {
    const send = () => sender.send({ clue: clue.id, photo: draft.photo }, () => setDraft(undefined));
    return (
      <div className="stack tight">
        <img className="photo-preview" src={draft.url} alt={t.photo.preview} />
        <Button
          key="send"
          ref={focusOnMount}
          variant="primary"
          icon={Send}
          busy={sender.busy}
          disabled={disabled}
          onClick={send}
        >
          {t.photo.send}
        </Button>
        <Button onClick={() => setDraft(undefined)}>{t.photo.discard}</Button>
      </div>
    );
  }
  return (
    <div className="stack tight">
      <FileButton capture variant="primary" icon={Camera} busy={action.busy} onFile={choose}>
        {t.photo.take}
      </FileButton>
      <FileButton icon={ImageUp} onFile={choose}>
        {t.photo.choose}
      </FileButton>
      <Alert>{action.error}</Alert>
    </div>
  );
}
