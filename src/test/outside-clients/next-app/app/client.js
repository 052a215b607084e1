import { Client } from "replog";

export const client = new Client();
