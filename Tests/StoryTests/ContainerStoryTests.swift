import TestSupport
import Testing

/// Containers that users make, by the docker command.
extension DailyStoryTests {
    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func containers() async throws { try await Story.tell("Tests/Stories/containers", subnet: "10.80.0") }

    @Test(
        .timeLimit(.minutes(10)),
        .enabled(if: Probe.hasProgram("docker") && Probe.hasProgram("curl"), "no docker or curl command here"))
    func nodeNetworks() async throws { try await Story.tell("Tests/Stories/node-networks", subnet: "10.80.0") }

    @Test(
        .timeLimit(.minutes(10)),
        .enabled(if: Probe.hasProgram("docker") && Probe.hasProgram("python3"), "no docker command or python3 here"))
    func interaction() async throws { try await Story.tell("Tests/Stories/interaction", subnet: "10.80.0") }

    /// docs/scenarios.md, Health and restart; Survival of crashes: exit codes and reboots.
    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func restarts() async throws { try await Story.tell("Tests/Stories/restarts", subnet: "10.80.0") }

    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func health() async throws { try await Story.tell("Tests/Stories/health", subnet: "10.80.0") }

    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func options() async throws { try await Story.tell("Tests/Stories/options", subnet: "10.80.0") }

    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func devices() async throws { try await Story.tell("Tests/Stories/devices", subnet: "10.80.0") }
}

/// What containers keep.
extension StorageStoryTests {
    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func volumes() async throws { try await Story.tell("Tests/Stories/volumes", subnet: "10.75.0") }

    @Test(
        .timeLimit(.minutes(10)),
        .enabled(
            if: Probe.hasProgram("docker") && Probe.hasProgram("docker-registry"), "no docker or docker-registry here"),
        .enabled(if: Probe.hasProgram("python3") && Probe.hasProgram("openssl"), "no python3 or openssl here"))
    func registry() async throws { try await Story.tell("Tests/Stories/registry", subnet: "10.75.0") }

    @Test(.timeLimit(.minutes(10)), .enabled(if: Probe.hasProgram("docker"), "no docker command here"))
    func serviceVolumes() async throws { try await Story.tell("Tests/Stories/service-volumes", subnet: "10.75.0") }

    @Test(
        .timeLimit(.minutes(10)),
        .enabled(if: Probe.hasProgram("docker") && Probe.hasProgram("python3"), "no docker command or python3 here"))
    func anywhere() async throws { try await Story.tell("Tests/Stories/anywhere", subnet: "10.75.0") }

    @Test(
        .timeLimit(.minutes(10)),
        .enabled(
            if: Probe.hasProgram("docker") && Probe.hasProgram("docker-compose"), "no docker or docker-compose here"))
    func clients() async throws { try await Story.tell("Tests/Stories/clients", subnet: "10.75.0") }
}
