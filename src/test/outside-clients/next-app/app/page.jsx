import { Suspense } from "react";
import { client } from "./client.js";

async function Greetings() {
  return <p>{(await client.read("greetings")).values.join(" ")}</p>;
}

export default function Page() {
  return (
    <Suspense fallback="Loading">
      <Greetings />
    </Suspense>
  );
}
