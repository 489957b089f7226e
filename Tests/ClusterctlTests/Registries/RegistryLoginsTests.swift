import DockerAPI
import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

/// Logins are shared with docker: its configuration file is read and written as it does.
@Suite(.timeLimit(.minutes(15))) final class RegistryLoginsTests {
    private let folder: TemporaryDirectory
    private let logins: RegistryLogins

    init() throws {
        folder = try TemporaryDirectory()
        logins = RegistryLogins(["DOCKER_CONFIG": folder.path])
    }

    private func write(_ text: String) throws { try Files.write(folder.file("config.json"), Array(text.utf8)) }

    @Test func aLoginOfDockerIsFound() async throws {
        try write(
            "{\"auths\":{\"https://index.docker.io/v1/\":{\"auth\":\"dTpwOnE=\"},\"reg.example:5000\":{\"identitytoken\":\"t\"}}}"
        )
        let hub = try await logins.credentials(for: "docker.io")
        #expect(hub?.username == "u" && hub?.password == "p:q")
        #expect(try await logins.credentials(for: "reg.example:5000")?.identityToken == "t")
        #expect(try await logins.headers(for: "reg.example/web").isEmpty)
        let header = try await logins.headers(for: "nginx")["X-Registry-Auth"] ?? ""
        #expect(RegistryCredentials(headerValue: header)?.username == "u")
    }

    @Test(arguments: [
        #"{"username":"u","password":"p"}"#, #"{"Username":"u","Password":"p","auth":""}"#,
        #"{"username":"other","password":"other","auth":"dTpw"}"#,
    ])
    func aLoginMayHaveUserNameAndPassword(entry: String) async throws {
        try write(#"{"auths":{"https://reg.example":{},"reg.example":\#(entry)}}"#)
        let found = try await logins.credentials(for: "reg.example")
        #expect(found?.username == "u" && found?.password == "p")
    }

    @Test(arguments: ["", " \n"])
    func anEmptyFileHasNoLoginsAndTakesOne(text: String) async throws {
        try write(text)
        #expect(try await logins.credentials(for: "reg.example") == nil)
        _ = try await logins.save(RegistryCredentials(username: "u", password: "p"), for: "reg.example")
        #expect(try await logins.credentials(for: "reg.example")?.password == "p")
    }

    @Test func savingKeepsWhatElseIsInTheFile() async throws {
        try write("{\"auths\":{\"https://reg.example/v1/\":{\"auth\":\"b2xk\"}},\"psFormat\":\"table\"}")
        let credentials = RegistryCredentials(username: "u", password: "p", server: "reg.example")
        #expect(try await logins.save(credentials, for: "reg.example") == folder.file("config.json"))
        let file = try HTTPJSON.decode(JSONValue.self, from: try Files.read(folder.file("config.json")))
        #expect(file["psFormat"]?.text == "table")
        #expect(file["auths"] == .object(["reg.example": .object(["auth": .string("dTpw")])]))
        #expect(try await logins.remove("reg.example"))
        #expect(try await logins.remove("reg.example") == false)
        #expect(try await logins.credentials(for: "reg.example") == nil)
    }

    /// Many keep their settings elsewhere, and a link to them here.
    @Test func savingKeepsALink() async throws {
        try Files.write(folder.file("real"), Array("{}".utf8))
        #expect(symlink("real", folder.file("config.json")) == 0)
        let credentials = RegistryCredentials(username: "u", password: "p", server: "reg.example")
        _ = try await logins.save(credentials, for: "reg.example")
        let file = try HTTPJSON.decode(JSONValue.self, from: try Files.read(folder.file("real")))
        #expect(file["auths"]?["reg.example"] != nil)
        #expect(try Files.list(folder.path) == ["config.json", "real"])
    }

    @Test func aFileThatCannotBeReadIsNamed() async throws {
        try write("{")
        await #expect { try await logins.credentials(for: "docker.io") } throws: {
            "\($0)".contains(folder.file("config.json"))
        }
    }

    @Test func helpersThatAreMissingOrNoNamesAreExplained() async throws {
        try write("{\"credsStore\":\"martlet-no-such-helper\",\"credHelpers\":{\"evil.example\":\"../../bin/sh\"}}")
        await #expect { try await logins.credentials(for: "reg.example") } throws: {
            "\($0)".contains("docker-credential-martlet-no-such-helper cannot be run")
        }
        await #expect { try await logins.credentials(for: "evil.example") } throws: {
            "\($0)".contains("is not the name of a")
        }
    }

    @Test func progressCountsLayers() throws {
        var view = TransferView()
        var reader = ProgressMessages()
        let text = """
            {"status":"Pulling from web","id":"1"}
            {"status":"Pulling fs layer","progressDetail":{},"id":"a"}
            {"status":"Pulling fs layer","progressDetail":{},"id":"b"}
            {"status":"Downloading","progressDetail":{"current":2000000,"total":5000000},"progress":"[]","id":"a"}
            {"status":"Pull complete","progressDetail":{},"id":"b"}
            {"status":"Digest: sha256:00"}

            """
        let others = try reader.messages(Array(text.utf8)).filter { !view.take($0) }
        #expect(others.map { $0["status"]?.text } == ["Pulling from web", "Digest: sha256:00"])
        #expect(view.lines(isInteractive: true) == ["a  Downloading 2MB of 5MB", "1 of 2 layers, 2MB"])
        #expect(view.lines(isInteractive: false) == ["1 of 2 layers"])
    }
}
