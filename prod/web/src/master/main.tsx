import { render } from "preact";
import "../style/base.css";

render(<h1>Quorate</h1>, document.body);
