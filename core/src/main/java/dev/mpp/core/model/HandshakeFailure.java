package dev.mpp.core.model;

/**
 * Why a node cannot connect to a peer that answers on the network. Both texts name the sites, so
 * that any node can show them. They are for display only.
 */
public record HandshakeFailure(String problem, String remedy) {}
