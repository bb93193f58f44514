import { Mic, Square } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { closeCamera } from '../../../player/device/camera';
import { canRecord, record } from '../../../player/device/video';
import { Button } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { FileButton } from '../../../ui/FileButton';
import { Markdown } from '../../../ui/Markdown';
import { Progress } from '../../../ui/Progress';
import { useAction, useHunt, useNow, UserError } from '../../data';
import { FormDialog } from '../../ui';
import { uploadMedia } from '../upload';
import { convertVoice, MAX_VOICE_SECONDS } from '../voice';

const words = editorText.voice;

interface Props {
  /** Markdown for the organizer to read out. */
  script: string;
  onUploaded: (media: string) => void;
  onClose: () => void;
}

/** Records the organizer's voice, plays it back and uploads it. */
export function VoiceDialog({ script, onUploaded, onClose }: Props) {
  const hunt = useHunt().id;
  const [draft, setDraft] = useState<{ sound: Blob; url: string }>();
  useEffect(() => () => draft && URL.revokeObjectURL(draft.url), [draft]);
  const [sent, setSent] = useState<number>();
  const action = useAction();

  // The earlier draft stays if a new attempt fails.
  const keep = (recording: Blob | Promise<Blob>) =>
    action.run(async () => {
      const sound = await convertVoice(await recording);
      setDraft({ sound, url: URL.createObjectURL(sound) });
    });

  async function upload() {
    const { id } = await uploadMedia(hunt, draft!.sound, setSent, 'clean').finally(() => setSent(undefined));
    onUploaded(id);
  }
  return (
    <FormDialog
      title={words.title}
      action={words.use}
      disabled={!draft || action.busy}
      onSubmit={upload}
      onClose={onClose}
    >
      <p className="muted">{canRecord ? words.help : words.noMicrophone}</p>
      {script && (
        <div className="card">
          <Markdown text={script} />
        </div>
      )}
      {canRecord ? (
        <Microphone again={!!draft} busy={action.busy} onStart={keep} />
      ) : (
        <FileButton accept="audio/*,.m4a,.mp3,.wav" icon={Mic} busy={action.busy} onFile={keep}>
          {words.choose}
        </FileButton>
      )}
      <Alert>{action.error}</Alert>
      {draft && !action.busy && <audio className="editor-voice" src={draft.url} aria-label={words.preview} controls />}
      {sent !== undefined && <Progress value={100 * sent} max={100} />}
    </FormDialog>
  );
}

interface MicrophoneProps {
  again: boolean;
  busy: boolean;
  /** The recording rejects with a UserError. */
  onStart: (recording: Promise<Blob>) => void;
}

/** The button that starts and stops a recording. The microphone is open only in between. */
function Microphone({ again, busy, onStart }: MicrophoneProps) {
  const [running, setRunning] = useState<{ stop: () => void; began: number }>();
  const [unmounted] = useState(() => new AbortController());
  useEffect(() => () => unmounted.abort(), []);

  async function listen(): Promise<Blob> {
    const stream = await navigator.mediaDevices
      .getUserMedia({ audio: true })
      .catch(() => Promise.reject(new UserError(words.denied)));
    try {
      // The dialog may have been closed while the browser asked for permission.
      unmounted.signal.throwIfAborted();
      const { stop, clip } = record(stream, MAX_VOICE_SECONDS);
      unmounted.signal.onabort = stop;
      setRunning({ stop, began: performance.now() });
      return await clip;
    } catch {
      throw new UserError(words.silent);
    } finally {
      closeCamera(stream);
      setRunning(undefined);
    }
  }

  useNow(250);
  const elapsed = running ? Math.min((performance.now() - running.began) / 1000, MAX_VOICE_SECONDS) : 0;
  return (
    <>
      <Button
        variant={running ? 'danger' : again ? 'secondary' : 'primary'}
        icon={running ? Square : Mic}
        busy={busy && !running}
        onClick={running?.stop ?? (() => onStart(listen()))}
      >
        {running ? words.stop : again ? t.video.again : words.start}
      </Button>
      {running && (
        <p className="center numeric" role="timer">
          {t.video.left({ n: Math.ceil(MAX_VOICE_SECONDS - elapsed) })}
        </p>
      )}
    </>
  );
}
