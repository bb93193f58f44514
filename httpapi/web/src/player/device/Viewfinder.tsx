import { Flashlight, ImageUp, Keyboard } from 'lucide-preact';
import QrScanner from 'qr-scanner';
import { useEffect, useEffectEvent, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button, IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { FileButton } from '../../ui/FileButton';
import { closeCamera, openCamera } from './camera';
import { shrinkPhoto } from './photo';
import './viewfinder.css';

interface Props {
  /** Returns a message if the text is not accepted, and scanning goes on. */
  onText: (text: string) => string | undefined;
  onType: () => void;
  /** The label of the button that calls onType. */
  typeLabel?: string;
}

/** Reads QR codes from the camera or from a picture. It is loaded on demand. */
export default function Viewfinder({ onText, onType, typeLabel = t.scanner.type }: Props) {
  const video = useRef<HTMLVideoElement>(null);
  const [cameraError, setCameraError] = useState<string>();
  const [rejection, setRejection] = useState<string>();
  const [torch, setTorch] = useState<{ scanner: QrScanner; on: boolean }>();
  const accepted = useRef(false);

  function read(text: string) {
    if (accepted.current) return; // the next frame can be decoded before the dialog closes
    const message = onText(text);
    accepted.current = !message;
    setRejection(message);
  }
  const onFrame = useEffectEvent(read);

  useEffect(() => {
    const element = video.current!;
    let scanner: QrScanner | undefined;
    let closed = false;
    // The library reports every failure as "no camera", so the stream is opened here.
    async function start() {
      const stream = await openCamera();
      if (closed) return closeCamera(stream);
      element.srcObject = stream;
      scanner = new QrScanner(element, ({ data }) => onFrame(data), { maxScansPerSecond: 8, onDecodeError() {} });
      await scanner.start().catch(() => Promise.reject(new Error(t.camera.unavailable)));
      if (await scanner.hasFlash()) setTorch({ scanner, on: false });
    }
    start().catch((error: Error) => setCameraError(error.message));
    return () => {
      closed = true;
      scanner?.destroy();
    };
  }, []);

  async function readFile(file: File) {
    try {
      const picture = await shrinkPhoto(file);
      const result = await QrScanner.scanImage(picture, { returnDetailedScanResult: true }).catch(() => undefined);
      if (result) read(result.data);
      else setRejection(t.scanner.notFound);
    } catch (error) {
      setRejection((error as Error).message);
    }
  }

  function toggleTorch({ scanner }: { scanner: QrScanner }) {
    scanner.toggleFlash().then(
      () => setTorch({ scanner, on: scanner.isFlashOn() }),
      () => setTorch(undefined),
    );
  }

  return (
    <>
      <div className="viewfinder" data-failed={cameraError ? '' : undefined}>
        <video ref={video} muted playsInline aria-hidden="true" />
        <div className="viewfinder-message">
          <Alert>{rejection ?? cameraError}</Alert>
          {!rejection && !cameraError && <p className="center">{t.scanner.aim}</p>}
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
      <div className="pair">
        <FileButton icon={ImageUp} onFile={readFile}>
          {t.scanner.file}
        </FileButton>
        <Button icon={Keyboard} onClick={onType}>
          {typeLabel}
        </Button>
      </div>
    </>
  );
}
