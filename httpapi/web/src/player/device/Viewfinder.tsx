import { Camera, Flashlight, ImageUp, Keyboard } from 'lucide-preact';
import QrScanner from 'qr-scanner';
import { useEffect, useEffectEvent, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button, IconButton, Spinner } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { FileButton } from '../../ui/FileButton';
import { closeCamera, hasLiveCamera, openCamera } from './camera';
import { findCode } from './qr';
import './viewfinder.css';

interface Props {
  /** Returns a message if the text is not accepted, and scanning goes on. */
  onText: (text: string) => string | undefined;
  onType: () => void;
  /** The label of the button that calls onType. */
  typeLabel?: string;
  /** A picture to read at once. */
  picture?: File;
}

/** Loads the decoder, which the library would otherwise fetch during the first scan. */
export async function loadDecoder(): Promise<void> {
  const engine = await QrScanner.createQrEngine();
  if (engine instanceof Worker) engine.terminate();
}

/** Reads QR codes from the camera or from a picture. It is loaded on demand. */
export default function Viewfinder({ onText, onType, typeLabel = t.scanner.type, picture }: Props) {
  const video = useRef<HTMLVideoElement>(null);
  const [cameraError, setCameraError] = useState<string>();
  const [rejection, setRejection] = useState<string>();
  const [torch, setTorch] = useState<{ scanner: QrScanner; on: boolean }>();
  const [file, setFile] = useState(picture);
  const accepted = useRef(false);

  function read(text: string) {
    if (accepted.current) return; // the next frame can be decoded before the dialog closes
    const message = onText(text);
    accepted.current = !message;
    setRejection(message);
  }
  const onRead = useEffectEvent(read);

  useEffect(() => {
    if (!hasLiveCamera) return undefined;
    const element = video.current!;
    let scanner: QrScanner | undefined;
    let closed = false;
    // The library reports every failure as "no camera", so the stream is opened here.
    async function start() {
      const stream = await openCamera();
      if (closed) return closeCamera(stream);
      element.srcObject = stream;
      scanner = new QrScanner(element, ({ data }) => onRead(data), { maxScansPerSecond: 8, onDecodeError() {} });
      await scanner.start().catch(() => Promise.reject(new Error(t.camera.unavailable)));
      if (await scanner.hasFlash()) setTorch({ scanner, on: false });
    }
    start().catch((error: Error) => setCameraError(error.message));
    return () => {
      closed = true;
      scanner?.destroy();
    };
  }, []);

  // Another picture, or closing the scanner, ends the search in this one.
  useEffect(() => {
    if (!file) return undefined;
    const stop = new AbortController();
    setRejection(undefined);
    void findCode(file, stop.signal)
      .then((text) => stop.signal.aborted || (text ? onRead(text) : setRejection(t.scanner.notFound)))
      .catch((error: Error) => stop.signal.aborted || setRejection(error.message))
      .finally(() => stop.signal.aborted || setFile(undefined));
    return () => stop.abort();
  }, [file]);

  function toggleTorch({ scanner }: { scanner: QrScanner }) {
    scanner.toggleFlash().then(
      () => setTorch({ scanner, on: scanner.isFlashOn() }),
      () => setTorch(undefined),
    );
  }

  const problem = file ? undefined : (rejection ?? cameraError);
  return (
    <>
      <div className="viewfinder" data-still={cameraError || !hasLiveCamera ? '' : undefined}>
        {hasLiveCamera && <video ref={video} muted playsInline aria-hidden="true" />}
        <div className="viewfinder-message">
          {problem && (
            <div role="alert">
              <Callout tone="warn">{problem}</Callout>
            </div>
          )}
          <p className="row" role="status">
            {file && <Spinner />}
            {file ? t.scanner.reading : !problem && (hasLiveCamera ? t.scanner.aim : t.scanner.takeHelp)}
          </p>
        </div>
        {torch && (
          <IconButton
            icon={Flashlight}
            label={t.scanner.torch}
            aria-pressed={torch.on}
            onClick={() => toggleTorch(torch)}
          />
        )}
      </div>
      {!hasLiveCamera && (
        <FileButton capture variant="primary" icon={Camera} onFile={setFile}>
          {t.scanner.take}
        </FileButton>
      )}
      <div className="pair">
        <FileButton icon={ImageUp} onFile={setFile}>
          {t.scanner.file}
        </FileButton>
        <Button icon={Keyboard} onClick={onType}>
          {typeLabel}
        </Button>
      </div>
    </>
  );
}
