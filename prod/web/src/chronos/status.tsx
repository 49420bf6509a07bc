import { Status, Tone, toneOf } from "../ui/parts";

/** A run that is running has not succeeded yet, so it is not green. */
export function runTone(outcome: string): Tone {
  return outcome === "running" ? "busy" : outcome === "queued" ? "warn" : toneOf(outcome);
}

export function RunStatus({ outcome }: { outcome: string }) {
  return <Status state={outcome} tone={runTone(outcome)} />;
}
