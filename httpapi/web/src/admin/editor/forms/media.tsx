/** Fields that upload files. */

import { ImagePlus, type LucideIcon } from 'lucide-preact';
import { useRef, useState } from 'preact/compat';
import { editor as catalog } from '../../../i18n/console';
import { shrinkPhoto } from '../../../player/device/photo';
import { Button } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { useAction, useHunt } from '../../data';
import { UserError } from '../../data/errors';
import { asText } from '../json';
import { uploadMedia } from '../upload';
import { TextArea, type FieldProps } from './fields';

interface Props {
  icon: LucideIcon;
  label: string;
  /** Whether the file is shown as a picture, and so must lose its metadata. */
  picture?: boolean;
  multiple?: boolean;
  quiet?: boolean;
  /** Returns what to upload in place of a file. */
  prepare?: (file: File) => Promise<Blob>;
  onUploaded: (media: string, file: File) => void;
}

export function UploadButton({ icon, label, picture, multiple, quiet, prepare, onUploaded }: Props) {
  const hunt = useHunt().id;
  const input = useRef<HTMLInputElement>(null);
  const [progress, setProgress] = useState({ name: '', fraction: 0 });
  const action = useAction();

  async function upload(files: File[]) {
    for (const file of files) {
      const report = (fraction: number) => setProgress({ name: file.name, fraction });
      report(0);
      onUploaded(await uploadMedia(hunt, (await prepare?.(file)) ?? file, report, picture), file);
    }
  }
  return (
    <div className="stack tight">
      <Button
        className="editor-add"
        variant={quiet ? 'quiet' : 'secondary'}
        icon={icon}
        busy={action.busy}
        onClick={() => input.current?.click()}
      >
        {label}
      </Button>
      <input
        ref={input}
        hidden
        type="file"
        accept={picture ? 'image/*' : undefined}
        multiple={multiple}
        onChange={({ currentTarget: target }) => {
          const files = [...(target.files ?? [])];
          target.value = ''; // so that the same file can be chosen again
          void action.run(() => upload(files));
        }}
      />
      {action.busy && <UploadProgress {...progress} />}
      <Alert>{action.error}</Alert>
    </div>
  );
}

export function UploadProgress({ name, fraction }: { name: string; fraction: number }) {
  return (
    <label className="editor-upload small muted">
      {catalog.uploads.sending({ name })}
      <progress value={fraction} />
    </label>
  );
}

/** A photo is scaled down for phones. Drawings keep their pixels. */
async function preparePicture(file: File): Promise<Blob> {
  if (/^image\/(png|gif|svg\+xml)$/.test(file.type)) return file;
  return shrinkPhoto(file).catch(({ message }: Error) => Promise.reject(new UserError(message)));
}

/** Markdown, to which pictures can be added. */
export function MarkdownField(props: FieldProps) {
  const append = (media: string) =>
    props.at.update((text) => `${asText(text).trimEnd()}\n\n![](media:${media})\n`.trimStart());
  return (
    <div className="editor-markdown">
      <TextArea {...props} />
      <UploadButton
        quiet
        icon={ImagePlus}
        label={catalog.uploads.picture}
        picture
        prepare={preparePicture}
        onUploaded={append}
      />
    </div>
  );
}
