import { useState } from "preact/hooks";
import { useParameter } from "../lib/router";
import { useDebounced } from "./query";

export const PAGE_SIZE = 50;

export interface Order {
  /** The column's `remoteSort`, or else its title. */
  column: string;
  descending: boolean;
}

/** The page and the order of a table. Changing the order returns to the first page, as does a new `scope`. */
export function usePaging(scope = "") {
  const [position, setPosition] = useState({ scope, page: 0 });
  const [order, setOrder] = useState<Order>();
  const setPage = (page: number) => setPosition({ scope, page });
  return {
    page: position.scope === scope ? position.page : 0,
    setPage,
    order,
    setOrder(next: Order) {
      setOrder(next);
      setPage(0);
    },
  };
}

export type Paging = ReturnType<typeof usePaging>;

/** The state of a list that the server filters and splits into pages. `parameters` go to its query, and `search` to a SearchBox. */
export function useList(scope = "") {
  const [value, onChange] = useParameter("filter");
  const filter = useDebounced(value.trim());
  const paging = usePaging(`${scope} ${filter}`);
  return {
    search: { value, onChange },
    filter,
    paging,
    parameters: { filter, offset: paging.page * PAGE_SIZE, limit: PAGE_SIZE },
  };
}
