import DockerAPI
import Platform

/// Devices that vendors describe by the Container Device Interface.
extension ContainerEngine {
    /// Where they are looked for.
    public nonisolated var deviceDirectories: [String] { configuration.deviceDirectories }

    /// The full names of the devices that containers can have, and what is wrong with the files that describe them.
    public nonisolated func discoverDevices() async -> (names: [String], problems: [String]) {
        let directories = deviceDirectories
        let inventory = try? await runOnThread(named: "devices") { CDIInventory(of: directories) }
        return (inventory?.devices.keys.sorted() ?? [], inventory?.problems ?? [])
    }

    /// Refuses devices that this node does not have, so that users hear of it before the container starts.
    func checkDevices(of specification: ContainerSpecification) async throws {
        let requests = specification.hostOptions.deviceRequests ?? []
        guard !requests.isEmpty else { return }
        try specification.check()
        let directories = deviceDirectories
        try await runOnThread(named: "devices") { _ = try CDIInventory(of: directories).edits(for: requests) }
    }
}
