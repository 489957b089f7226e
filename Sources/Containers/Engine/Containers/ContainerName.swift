import DockerAPI

/// Names of containers, as users give them; `RandomName` makes others up.
enum ContainerName {
    static func check(_ name: String) throws(EngineError) {
        guard ObjectName.isValid(name) else {
            throw EngineError(
                .invalid,
                "Invalid container name (\(name.prefix(80))), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed")
        }
    }
}
