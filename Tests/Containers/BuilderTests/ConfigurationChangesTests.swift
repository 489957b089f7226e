import HTTP
import Images
import Testing

@testable import Builder

@Suite struct ConfigurationChangesTests {
    @Test func instructionsSetTheConfigurationOfAnImportedImage() throws {
        let changes = [
            "ENTRYPOINT run it", "CMD [\"sh\", \"-c\", \"true\"]", "ENV A=1 B=\"two words\"", "LABEL by me",
            "EXPOSE 80 53/udp", "WORKDIR /work", "USER www", "STOPSIGNAL INT",
        ]
        let execution = try #require(try ConfigurationChanges.apply(changes))
        #expect(execution.command == ["sh", "-c", "true"])
        #expect(execution.entrypoint == ["/bin/sh", "-c", "run it"])
        #expect(execution.environment?.filter { !$0.hasPrefix("PATH=") } == ["A=1", "B=two words"])
        #expect(execution.labels == ["by": "me"])
        #expect(execution.exposedPorts?.keys.sorted() == ["53/udp", "80/tcp"])
        #expect(execution.workingDirectory == "/work")
        #expect(execution.user == "www")
        #expect(execution.stopSignal == "INT")
    }

    @Test(arguments: ["RUN rm", "FROM other", "COPY a b", "ENV"])
    func otherInstructionsAreRefused(change: String) {
        #expect(throws: HTTPError.self) { try ConfigurationChanges.apply([change]) }
    }
}
