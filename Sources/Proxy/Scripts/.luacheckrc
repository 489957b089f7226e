std = "lua53"
max_line_length = 145
read_globals = {
    -- HAProxy's
    "act", "core", "Map",
    -- ProxyScript.swift sets these.
    "task_seconds", "sleeping_map", "wake_port", "all_turns", "turn_seconds",
}
