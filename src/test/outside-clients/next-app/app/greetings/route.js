import { client } from "../client.js";

export async function GET() {
  return Response.json((await client.read("greetings")).values);
}
