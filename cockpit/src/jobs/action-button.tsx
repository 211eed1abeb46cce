import { mayUse } from "../model";
import { useSession } from "../session";
import { Button } from "../widgets/basics";
import { ACTIONS, type Action, type ActionName, titleOf } from "./actions";

interface Props {
  name: ActionName;
  target?: Record<string, string>;
  look?: string;
}

/** Shows nothing to a user whose role lacks the action. */
export function ActionButton({ name, target = {}, look = "secondary" }: Props) {
  const { user, openDialog } = useSession();
  const action: Action = ACTIONS[name];
  if (!mayUse(user, action.verb, target.name)) return null;
  return (
    <Button
      look={action.isDangerous ? `${look} danger` : look}
      data-action={name}
      title={titleOf({ action, target })}
      onClick={() => openDialog({ action, target })}
    >
      {action.label}
    </Button>
  );
}
