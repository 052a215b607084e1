import { client } from "../client.js";

export async function POST(request) {
  return Response.json(await client.append("greetings", await request.json()));
}
