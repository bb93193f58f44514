/** Fields that upload files. */

import { Camera, CirclePlay, ImageOff, ImagePlus, Mic, Paperclip, X, type LucideIcon } from 'lucide-preact';
import { use, useRef, useState, type ReactNode } from 'preact/compat';
import { editor as editorText, inSentence } from '../../../i18n/console';
import { shrinkPhoto } from '../../../player/device/photo';
import { Button, IconButton } from '../../../ui/Button';
import { Alert, Callout } from '../../../ui/Callout';
import { Field } from '../../../ui/Field';
import { Markdown } from '../../../ui/Markdown';
import { MediaUrl } from '../../../ui/MediaUrl';
import { useAction, useHunt } from '../../data';
import { UserError } from '../../data/errors';
import { Checkbox } from '../../ui';
import {
  described,
  embedsOfTranslation,
  marker,
  withEmbeds,
  withMarkers,
  withoutUpload,
  withUploadsOf,
  type Embed,
} from '../embeds';
import { asText, isObject, type Cursor } from '../json';
import { fromLanguages, languagesOf } from '../languages';
import { uploadMedia } from '../upload';
import type { FieldProps } from './fields';
import { GroupProblems } from './problems';
import { FormattedArea } from './text';
import { EditedLanguage, useTranslation } from './translation';
import { VoiceDialog } from './Voice';

interface Props {
  icon: LucideIcon;
  label: string;
  /** Whether the file is shown as a picture, and so must lose its metadata. */
  picture?: boolean;
  /** The types of file to offer, unless it is a picture. */
  accept?: string;
  /** Whether a picture or a recording keeps its metadata. */
  unchanged?: boolean;
  /** Opens the rear camera of a phone instead of its gallery. */
  capture?: boolean;
  /** Shows only the icon. */
  compact?: boolean;
  multiple?: boolean;
  quiet?: boolean;
  /** Returns what to upload in place of a file. */
  prepare?: (file: File) => Promise<Blob>;
  onUploaded: (media: string, file: File) => void;
}

export function UploadButton(props: Props) {
  const { icon, label, picture, accept, unchanged, capture, compact, multiple, quiet, prepare, onUploaded } = props;
  const hunt = useHunt().id;
  const input = useRef<HTMLInputElement>(null);
  const [progress, setProgress] = useState({ name: '', fraction: 0 });
  const [hevc, setHevc] = useState(false);
  const action = useAction();

  async function upload(files: File[]) {
    const cleaning = picture ? 'picture' : 'clean';
    setHevc(false);
    for (const file of files) {
      const report = (fraction: number) => setProgress({ name: file.name, fraction });
      report(0);
      const media = await uploadMedia(hunt, (await prepare?.(file)) ?? file, report, unchanged ? undefined : cleaning);
      if (media.hevc) setHevc(true);
      onUploaded(media.id, file);
    }
  }

  const button = {
    icon,
    variant: quiet ? 'quiet' : 'secondary',
    busy: action.busy,
    onClick: () => input.current?.click(),
  } as const;
  return (
    <div className="stack tight">
      {compact ? (
        <IconButton {...button} label={label} />
      ) : (
        <Button {...button} className="editor-add">
          {label}
        </Button>
      )}
      <input
        ref={input}
        hidden
        type="file"
        accept={picture ? 'image/*' : accept}
        capture={capture ? 'environment' : undefined}
        multiple={multiple}
        onChange={({ currentTarget: target }) => {
          const files = [...(target.files ?? [])];
          target.value = ''; // so that the same file can be chosen again
          void action.run(() => upload(files));
        }}
      />
      {action.busy && <UploadProgress {...progress} />}
      <Alert>{action.error}</Alert>
      {hevc && <Callout tone="warn">{editorText.uploads.hevc}</Callout>}
    </div>
  );
}

export function UploadProgress({ name, fraction }: { name: string; fraction: number }) {
  return (
    <label className="editor-upload small muted">
      {editorText.uploads.sending({ name })}
      <progress value={fraction} />
    </label>
  );
}

/** A photo is scaled down for phones. Drawings keep their pixels. */
async function preparePicture(file: File): Promise<Blob> {
  if (/^image\/(png|gif|svg\+xml)$/.test(file.type)) return file;
  return shrinkPhoto(file).catch(({ message }: Error) => Promise.reject(new UserError(message)));
}

const recordingKind = (file: File) => /^(audio|video)\//.exec(file.type)?.[1];

async function checkRecording(file: File): Promise<Blob> {
  if (!recordingKind(file)) throw new UserError(editorText.uploads.notRecording);
  return file;
}

/** Adds files for teams to download. */
export function AddFiles({ onUploaded }: Pick<Props, 'onUploaded'>) {
  const [unchanged, setUnchanged] = useState(false);
  return (
    <>
      <p className="small muted">{editorText.uploads.filesHelp}</p>
      <Checkbox label={editorText.uploads.keepMetadata} value={unchanged} onChange={setUnchanged} />
      <UploadButton multiple icon={Paperclip} label={editorText.uploads.addFile} {...{ unchanged, onUploaded }} />
    </>
  );
}

/**
 * A text with pictures and recordings. It has a marker for each upload, which is shown below it. A translation has the
 * markers of its original too.
 */
export function MarkdownField({ moreTools, ...props }: FieldProps & { moreTools?: ReactNode }) {
  const translation = useTranslation(props.at);
  const { at } = translation;
  const [speaking, setSpeaking] = useState(false);
  // Markers keep their numbers while the user types, so that one can be cut and pasted.
  const original = asText(translation.original);
  const typed = useRef({ text: '', original: '', embeds: [] as Embed[] });
  if (typed.current.text !== at.text || typed.current.original !== original) {
    typed.current = { text: at.text, original, embeds: embedsOfTranslation(original, at.text) };
  }
  const { embeds } = typed.current;
  const marked = at.view(
    (value) => value && withMarkers(asText(value), embeds),
    (value) => {
      typed.current.text = withEmbeds(asText(value), embeds);
      return typed.current.text || undefined;
    },
  );
  const append = (media: string) =>
    at.update((text) => `${asText(text).trimEnd()}\n\n![](media:${media})\n`.trimStart());
  const replace = ({ source }: Embed, by: string) =>
    at.type(at.text.replaceAll(source, () => by).trimEnd() || undefined);

  // An upload that is removed from the original must not stay behind in the translations that have placed it.
  const languages = languagesOf(use(EditedLanguage).document);
  function remove(embed: Embed) {
    if (original || !isObject(props.at.value)) return replace(embed, '');
    const texts = Object.entries(props.at.value).map(([code, text]) => [code, withoutUpload(asText(text), embed)]);
    props.at.set(fromLanguages(Object.fromEntries(texts), languages));
  }
  const shown = withUploadsOf(original, at.text);

  // Only a touch device has a camera app, and on a phone the labels of the buttons would take four lines.
  const touch = matchMedia('(pointer: coarse)').matches;
  const speak = { variant: 'quiet', icon: Mic, onClick: () => setSpeaking(true) } as const;
  const tools = (
    <>
      <UploadButton
        quiet
        compact={touch}
        icon={ImagePlus}
        label={editorText.uploads.picture}
        picture
        prepare={preparePicture}
        onUploaded={append}
      />
      {touch && (
        <UploadButton
          quiet
          compact
          capture
          icon={Camera}
          label={editorText.uploads.takePhoto}
          picture
          prepare={preparePicture}
          onUploaded={append}
        />
      )}
      {touch ? (
        <IconButton {...speak} label={editorText.voice.title} />
      ) : (
        <Button {...speak}>{editorText.voice.title}</Button>
      )}
      <UploadButton
        quiet
        compact={touch}
        icon={CirclePlay}
        label={editorText.uploads.recording}
        accept="audio/*,video/*"
        prepare={checkRecording}
        onUploaded={(media, file) => append(`${media}#${recordingKind(file)}`)}
      />
      {moreTools}
    </>
  );
  return (
    <div>
      <FormattedArea {...props} translation={translation} at={marked} tools={tools} />
      {speaking && (
        <VoiceDialog
          script={embeds.reduce((text, { source }) => text.replaceAll(source, ''), at.text).trim()}
          onUploaded={(media) => append(`${media}#audio`)}
          onClose={() => setSpeaking(false)}
        />
      )}
      {embeds.map(
        (embed, i) =>
          shown.includes(embed.source) && (
            <div key={i} className="editor-embed">
              <Markdown text={embed.source} />
              {!at.text.includes(embed.source) ? (
                <p className="muted small">{editorText.uploads.ofOriginal({ marker: marker(i) })}</p>
              ) : (
                <Field
                  label={editorText.uploads.description({ marker: marker(i) })}
                  placeholder={editorText.uploads.descriptionExample}
                  value={embed.description}
                  onChange={(description) => replace(embed, described(embed, description))}
                >
                  <IconButton
                    variant="quiet"
                    icon={X}
                    label={editorText.form.remove({ name: marker(i) })}
                    onClick={() => remove(embed)}
                  />
                </Field>
              )}
            </div>
          ),
      )}
    </div>
  );
}

/** A picture that is stored as its media id. */
export function PictureField({ at, label, hint }: FieldProps) {
  const url = use(MediaUrl);
  return (
    <fieldset className="editor-checks stack tight">
      <legend>{label}</legend>
      {at.text && <img className="editor-picture" src={url(at.text)} alt={label} />}
      <div className="row">
        <UploadButton
          icon={ImagePlus}
          label={at.text ? editorText.uploads.replacePicture : editorText.uploads.picture}
          picture
          prepare={preparePicture}
          onUploaded={at.set}
        />
        {at.text && (
          <IconButton
            variant="quiet"
            icon={X}
            label={editorText.form.remove({ name: inSentence(label) })}
            onClick={() => at.set(undefined)}
          />
        )}
      </div>
      <GroupProblems at={at} />
      {hint && <p className="muted small">{hint}</p>}
    </fieldset>
  );
}

/** The picture of a choice, or the button that adds it. A phone offers its camera beside its gallery. */
export function ChoicePicture({ at, name }: { at: Cursor; name: string }) {
  const url = use(MediaUrl);
  if (!at.text) {
    const label = editorText.answers.addPicture({ name });
    return (
      <UploadButton
        quiet
        compact
        picture
        icon={ImagePlus}
        label={label}
        prepare={preparePicture}
        onUploaded={(media) => at.set(media)}
      />
    );
  }
  return (
    <>
      <IconButton
        variant="quiet"
        icon={ImageOff}
        label={editorText.answers.removePicture({ name })}
        onClick={() => at.set(undefined)}
      />
      <div className="editor-choice-picture stack tight">
        <img className="editor-picture" src={url(at.text)} alt={name} />
        <GroupProblems at={at} />
      </div>
    </>
  );
}
