import { Circle, Send, Square, SwitchCamera, Video } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button, IconButton } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { FileButton } from '../../ui/FileButton';
import { focusOnMount } from '../../ui/focus';
import { Progress } from '../../ui/Progress';
import { useNow } from '../data';
import { closeCamera } from '../device/camera';
import { canRecord, fitClip, MAX_SECONDS, openRecordingCamera, record } from '../device/video';
import { useAction } from '../errors';
import type { ControlProps } from './useSender';

/** Records a video, plays it back and sends it. It is loaded on demand. */
export default function Recorder({ clue, sender, disabled }: ControlProps) {
  const [filming, setFilming] = useState(false);
  const [draft, setDraft] = useState<{ clip: Blob; url: string }>();
  useEffect(() => () => draft && URL.revokeObjectURL(draft.url), [draft]);

  function keep(clip: Blob) {
    setFilming(false);
    setDraft({ clip, url: URL.createObjectURL(clip) });
  }
  const send = () => sender.send({ clue: clue.id, photo: draft!.clip }, () => setDraft(undefined));
  return (
    <div className="stack tight">
      {draft && !filming && (
        <>
          <video className="photo-preview" src={draft.url} aria-label={t.video.preview} controls playsInline />
          <Button
            ref={focusOnMount}
            variant="primary"
            icon={Send}
            busy={sender.busy}
            disabled={disabled}
            onClick={send}
          >
            {t.video.send}
          </Button>
        </>
      )}
      {canRecord ? (
        <Button variant={draft ? 'secondary' : 'primary'} icon={Video} onClick={() => setFilming(true)}>
          {draft ? t.video.again : t.video.record}
        </Button>
      ) : (
        <CameraApp again={!!draft} onClip={keep} />
      )}
      {filming && (
        <Dialog full title={t.video.record} onClose={() => setFilming(false)}>
          <Camera onClip={keep} />
        </Dialog>
      )}
    </div>
  );
}

/** Records with the phone's camera app, which knows nothing of the limits. */
function CameraApp({ again, onClip }: { again: boolean; onClip: (clip: Blob) => void }) {
  const action = useAction();
  const [done, setDone] = useState<number>();
  const choose = (file: File) =>
    action.run(async () => onClip(await fitClip(file, setDone).finally(() => setDone(undefined))));
  return (
    <>
      <FileButton
        capture
        accept="video/*"
        variant={again ? 'secondary' : 'primary'}
        icon={Video}
        busy={action.busy}
        onFile={choose}
      >
        {again ? t.video.again : t.video.record}
      </FileButton>
      {done !== undefined && <Progress value={done * 100} max={100} />}
      {action.error ? (
        <div role="alert">
          <Callout tone="warn">{action.error}</Callout>
        </div>
      ) : (
        <p className="muted small center" aria-live="polite">
          {done === undefined ? t.video.limit({ limit: MAX_SECONDS }) : t.video.shrinking}
        </p>
      )}
    </>
  );
}

function Camera({ onClip }: { onClip: (clip: Blob) => void }) {
  const video = useRef<HTMLVideoElement>(null);
  const [front, setFront] = useState(false);
  const [stream, setStream] = useState<MediaStream>();
  const [recording, setRecording] = useState<{ stop: () => void; began: number }>();
  const action = useAction();
  useEffect(() => {
    const element = video.current!;
    const opening = openRecordingCamera(front);
    setStream(undefined);
    void action.run(async () => {
      element.srcObject = await opening;
      setStream(await opening);
    });
    return () => void opening.then(closeCamera, () => {});
  }, [front]);

  const start = () =>
    action.run(async () => {
      const { stop, clip } = record(stream!);
      setRecording({ stop, began: performance.now() });
      onClip(await clip.finally(() => setRecording(undefined)));
    });
  useNow(250);
  const elapsed = recording ? Math.min((performance.now() - recording.began) / 1000, MAX_SECONDS) : 0;
  return (
    <>
      <video ref={video} className="lightbox" autoPlay muted playsInline aria-hidden="true" />
      <Alert>{action.error}</Alert>
      <Progress value={elapsed} max={MAX_SECONDS} />
      <p className="center numeric" role="timer">
        {t.video.left({ n: Math.ceil(MAX_SECONDS - elapsed) })}
      </p>
      <div className="row">
        <Button
          className="grow"
          variant="primary"
          icon={recording ? Square : Circle}
          disabled={!stream}
          onClick={recording?.stop ?? start}
        >
          {recording ? t.video.stop : t.video.start}
        </Button>
        <IconButton icon={SwitchCamera} label={t.video.flip} disabled={action.busy} onClick={() => setFront(!front)} />
      </div>
    </>
  );
}
